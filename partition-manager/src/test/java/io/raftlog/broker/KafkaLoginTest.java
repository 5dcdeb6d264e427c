package io.raftlog.broker;

import static io.raftlog.broker.RawKafkaClient.TOPIC;
import static io.raftlog.broker.SecuredKafkaPort.PASSWORD;
import static io.raftlog.broker.SecuredKafkaPort.bearer;
import static io.raftlog.broker.SecuredKafkaPort.describeTopic;
import static io.raftlog.broker.SecuredKafkaPort.handshake;
import static io.raftlog.broker.SecuredKafkaPort.plain;
import static io.raftlog.broker.SecuredKafkaPort.sasl;
import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.raftlog.broker.listener.network.TlsProbe;
import io.raftlog.broker.login.Logins;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterUserRequest;
import io.raftlog.protocol.v1.DeleteUserRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.SecurityMode;
import io.raftlog.protocol.v1.SetSecurityModeRequest;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tls.CertifiedKey;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests TLS and logins on the Kafka port of a real node in the mode {@code enforce}. */
@Slow("a secured node, and TLS handshakes")
class KafkaLoginTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final short FAILED = Errors.SASL_AUTHENTICATION_FAILED.code();
    private static final Logger NODE_LOG = (Logger) LoggerFactory.getLogger("io.raftlog.broker");
    private static final Logger LOGIN_LOG = (Logger) LoggerFactory.getLogger(Logins.class);
    private static final ListAppender<ILoggingEvent> LOG = new ListAppender<>();
    private static final AtomicBoolean PROBE_LOADED = new AtomicBoolean();

    private static TestIssuer issuer;
    private static TestCluster cluster;
    private static SecuredKafkaPort port;

    @BeforeAll
    static void startNode(@TempDir Path folder) throws Exception {
        issuer = new TestIssuer(folder);
        cluster = new TestCluster(folder, 1)
                .withKafka()
                .secured()
                .with(TestCluster.STEADY_LEADERS)
                .with(issuer.settings())
                .with(Map.of("max.connections", "1000"))
                .start();
        cluster.createPartition(TOPIC);
        port = new SecuredKafkaPort(cluster, 1);
        port.createUser("shop", /* external= */ true);
        LOG.list = new CopyOnWriteArrayList<>();
        LOG.start();
        NODE_LOG.addAppender(LOG);
        LOGIN_LOG.setLevel(Level.INFO);
    }

    @AfterAll
    static void stopNode() {
        NODE_LOG.detachAppender(LOG);
        LOGIN_LOG.setLevel(null);
        cluster.close();
        issuer.close();
    }

    @AfterEach
    void theLogHasNoErrorAndNoSecret() {
        assertThat(LOG.list).noneMatch(event -> event.getLevel() == Level.ERROR);
        // Every JWT begins with "eyJ".
        assertThat(LOG.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .noneMatch(line -> line.contains(PASSWORD) || line.contains("eyJ"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"})
    void theRightPasswordGetsInAndAWrongOneLooksLikeAnUnknownUser(String mechanism) throws Exception {
        describeWith(port.config(mechanism, "shop", PASSWORD));

        for (Map<String, Object> wrong :
                List.of(port.config(mechanism, "shop", PASSWORD + "!"), port.config(mechanism, "nobody", PASSWORD))) {
            assertThatThrownBy(() -> describeWith(wrong))
                    .cause()
                    .isInstanceOf(SaslAuthenticationException.class)
                    .hasMessage("Authentication failed: wrong user name or password (an admin can set a new"
                            + " password: raftlog user password NAME)");
        }
        assertLogged("as user \"shop\": wrong password");
        assertLogged("as user \"nobody\": unknown user");
    }

    @Test
    void recordsThatSpanManyChunksArriveUnchanged() throws Exception {
        var random = new Random(1);
        List<byte[]> values = IntStream.range(0, 40)
                .mapToObj(i -> {
                    byte[] value = new byte[1 + random.nextInt(400_000)];
                    random.nextBytes(value);
                    return value;
                })
                .toList();
        Map<String, Object> config = port.config("SCRAM-SHA-512", "shop", PASSWORD);
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            values.forEach(value -> sent.add(producer.send(new ProducerRecord<>(TOPIC, value))));
        }

        List<ByteBuffer> read = new ArrayList<>();
        config.put("max.partition.fetch.bytes", 8 << 20);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var partition = new TopicPartition(TOPIC, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, sent.get(0).get().offset());
            eventually().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(ByteBuffer.wrap(record.value())));
                return read.size() >= values.size();
            });
        }
        assertThat(read).isEqualTo(values.stream().map(ByteBuffer::wrap).toList());
    }

    @Test
    void aCertificateLogsInAsItsUserAndANodesCertificateAsNobody() throws Exception {
        try (RawKafkaClient shop = port.connect(certificate("shop"));
                RawKafkaClient other = port.connect(certificate("other"));
                RawKafkaClient node = port.connect(cluster.authority().issueNode("test", 1, Instant.now()))) {
            assertThat(describeTopic(shop)).isEqualTo(Errors.NONE);
            assertThat(describeTopic(other)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
            assertThatThrownBy(() -> describeTopic(node)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void aClientWithoutTlsOrWithoutALoginIsClosedWithoutAByte() throws Exception {
        try (var plain = new RawKafkaClient(port.address());
                RawKafkaClient anonymous = port.connect()) {
            plain.out.write(0);
            anonymous.send(ApiKeys.METADATA, (short) 12, 1, RawKafkaClient.metadata());

            assertThat(plain.isClosed()).isTrue();
            assertThat(anonymous.isClosed()).isTrue();
        }
        assertLogged("it speaks no TLS");
        assertLogged("it has not logged in, and");
    }

    @Test
    void aFailedLoginClosesTheConnectionEvenIfItsCertificateIsGood() throws Exception {
        try (RawKafkaClient client = port.connect(certificate("shop"))) {
            assertThat(sasl(client, "PLAIN", "admin\0shop\0" + PASSWORD).errorCode())
                    .isEqualTo(FAILED);
            assertThat(client.isClosed()).isTrue();
        }
    }

    @Test
    void anUnknownMechanismGetsTheListOfTheOthers() throws Exception {
        try (RawKafkaClient client = port.connect()) {
            assertThat(handshake(client, "GSSAPI").mechanisms())
                    .containsExactly("SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "OAUTHBEARER");
            assertThat(client.isClosed()).isTrue();
        }
    }

    @Test
    void deletingAUserClosesItsIdleConnectionAndItsParkedFetchAndNoOther() throws Exception {
        port.createUser("leaver");
        var fetch = (FetchRequestData) RawKafkaClient.request(ApiKeys.FETCH);
        try (RawKafkaClient idle = port.loggedIn("leaver");
                RawKafkaClient fetching = port.loggedIn("leaver");
                RawKafkaClient bystander = port.loggedIn("shop")) {
            fetch.topics().get(0).partitions().get(0).setFetchOffset(cluster.endOffset(orders()));
            fetching.send(ApiKeys.FETCH, (short) 12, 1, fetch.setMinBytes(1).setMaxWaitMs(600_000));

            cluster.client(1)
                    .security()
                    .deleteUser(DeleteUserRequest.newBuilder().setName("leaver").build());

            assertThat(idle.isClosed()).isTrue();
            // The fetch may first be answered with a denial, because the user's ACLs are deleted with it.
            while (!fetching.isClosed()) {
                fetching.in.skipNBytes(fetching.in.available());
            }
            assertThat(describeTopic(bystander)).isEqualTo(Errors.NONE);
        }
    }

    @Test
    void deletingAUserEndsATokenSessionThatIsOlderThanTheUser() throws Exception {
        try (RawKafkaClient client = port.connect()) {
            assertThat(bearer(client, issuer.signed("late", Duration.ofHours(1)))
                            .errorCode())
                    .isZero();
            port.createUser("late", /* external= */ true);
            assertThat(describeTopic(client)).isEqualTo(Errors.NONE);

            cluster.client(1)
                    .security()
                    .deleteUser(DeleteUserRequest.newBuilder().setName("late").build());

            assertThat(client.isClosed()).isTrue();
        }
    }

    @Test
    void aNewPasswordEndsTheOldOneAtOnceAndSessionsOnlyOnRequest() throws Exception {
        port.createUser("changer");
        var alter = AlterUserRequest.newBuilder()
                .setName("changer")
                .addAllCredentials(SecurityProtos.credentialsToProto(ScramCredential.ofPassword("another one")));
        try (RawKafkaClient before = port.loggedIn("changer");
                RawKafkaClient after = port.connect()) {
            cluster.client(1).security().alterUser(alter.build());
            assertThat(plain(after, "changer", PASSWORD).errorCode()).isEqualTo(FAILED);
            assertThat(describeTopic(before)).isEqualTo(Errors.NONE);

            cluster.client(1).security().alterUser(alter.setDisconnect(true).build());
            assertThat(before.isClosed()).isTrue();
        }
    }

    @Test
    @LongRunning("waits for an expiry")
    void aConnectionEndsWithItsTokenUnlessItRenewsItAsTheSameUser() throws Exception {
        try (RawKafkaClient renewing = port.connect();
                RawKafkaClient idle = port.connect()) {
            assertThat(bearer(idle, issuer.signed("shop", HOUR)).sessionLifetimeMs())
                    .isBetween(1L, HOUR.toMillis());
            assertThat(bearer(renewing, issuer.signed("shop", HOUR)).errorCode())
                    .isZero();
            String brief = issuer.signed("shop", Duration.ofSeconds(8));
            assertThat(bearer(renewing, brief).errorCode()).isZero();
            assertThat(bearer(renewing, issuer.signed("shop", HOUR)).errorCode())
                    .isZero();
            assertThat(bearer(idle, brief).errorCode()).isZero();

            assertThat(idle.isClosed()).isTrue();
            assertThat(describeTopic(renewing)).isEqualTo(Errors.NONE);
            eventually()
                    .untilAsserted(() -> assertThat(LOG.list)
                            .filteredOn(event ->
                                    event.getFormattedMessage().contains("its token or certificate has expired"))
                            .extracting(ILoggingEvent::getLevel)
                            .containsOnly(Level.INFO));
            assertThat(bearer(renewing, issuer.signed("admin", HOUR)).errorCode())
                    .isEqualTo(FAILED);
            assertThat(renewing.isClosed()).isTrue();
        }
    }

    @Test
    void aTokenCannotMakeTheNodeFetchOrTrustAKeyThatItNames() throws Exception {
        var foreign = EcJwkGenerator.generateJwk(EllipticCurves.P256);
        JsonWebSignature token = issuer.token("shop", HOUR);
        token.setKey(foreign.getPrivateKey());
        token.setJwkHeader(foreign);
        token.setHeader("jku", issuer.url() + "/foreign");
        token.setHeader("x5u", issuer.url() + "/foreign");

        try (RawKafkaClient client = port.connect()) {
            assertThat(bearer(client, token.getCompactSerialization()).errorCode())
                    .isEqualTo(FAILED);
        }
        assertThat(issuer.requestedPaths).contains("/keys").doesNotContain("/foreign");
    }

    /** Kafka's configuration classes load the providers that a map of settings names (CVE-2024-31141). */
    @Test
    void aSettingCannotMakeTheNodeLoadAClassOrReadAFile(@TempDir Path folder) throws Exception {
        String reference = "${file:" + Files.writeString(folder.resolve("secret"), "ms=54321") + ":ms}";
        String probe = Probe.class.getName();
        Map<ConfigResource, String> numbers = Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), "retention.ms",
                new ConfigResource(ConfigResource.Type.GROUP, "readers"), "consumer.session.timeout.ms",
                new ConfigResource(ConfigResource.Type.BROKER, "1"), "log.retention.ms",
                new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "all"), "interval.ms");
        CertifiedKey superuser = cluster.authority().issueAdmin(Instant.now());
        try (Admin admin = Admin.create(port.config(Map.of(
                "security.protocol",
                "SSL",
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.key",
                superuser.keyPem(),
                "ssl.keystore.certificate.chain",
                superuser.chainPem())))) {
            numbers.forEach((resource, number) -> {
                for (Map<String, String> settings : List.of(
                        Map.of(number, reference),
                        Map.of(number, reference, "config.providers", "file", "config.providers.file.class", probe),
                        Map.of("sasl.jaas.config", probe + " required;"))) {
                    List<AlterConfigOp> changes = settings.entrySet().stream()
                            .map(setting -> new ConfigEntry(setting.getKey(), setting.getValue()))
                            .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
                            .toList();
                    assertRefusedAsInvalid(admin.incrementalAlterConfigs(Map.of(resource, changes))
                            .all());
                    assertRefusedAsInvalid(
                            admin.createTopics(List.of(new NewTopic("new", 1, (short) 1).configs(settings)))
                                    .all());
                }
            });
        }
        assertThat(PROBE_LOADED).isFalse();
    }

    private static void assertRefusedAsInvalid(Future<?> change) {
        assertThatThrownBy(change::get)
                .cause()
                .isInstanceOfAny(InvalidConfigurationException.class, InvalidRequestException.class)
                .isNotInstanceOf(AuthorizationException.class)
                .hasMessageNotContaining("54321");
    }

    /** A provider of settings that only a request names. */
    public static final class Probe extends FileConfigProvider {
        static {
            PROBE_LOADED.set(true);
        }
    }

    @Test
    void anExpiredTokenIsNamedToTheClientAndToTheOperator() throws Exception {
        try (RawKafkaClient client = port.connect()) {
            SaslAuthenticateResponseData response = bearer(client, issuer.signed("shop", Duration.ofSeconds(-1)));

            assertThat(response.errorMessage()).contains("the token has expired");
        }
        assertLogged(": expired token");
    }

    @Test
    void thousandsOfExtensionsCloseOnlyTheirConnection() throws Exception {
        try (RawKafkaClient scram = port.connect();
                RawKafkaClient oauth = port.connect()) {
            assertThat(sasl(scram, "SCRAM-SHA-512", "n,,n=shop,r=x" + ",a=b".repeat(4_000))
                            .errorCode())
                    .isEqualTo(FAILED);
            assertThat(sasl(oauth, "OAUTHBEARER", "n,,\1auth=Bearer x" + "\1a=b".repeat(4_000) + "\1\1")
                            .errorCode())
                    .isEqualTo(FAILED);
        }
    }

    @Test
    void aRequestAbove16KibBeforeTheLoginIsNotAnswered() throws Exception {
        try (RawKafkaClient below = port.connect();
                RawKafkaClient above = port.connect()) {
            assertThat(plain(below, "shop", "x".repeat(16_000)).errorCode()).isEqualTo(FAILED);
            assertThatThrownBy(() -> plain(above, "shop", "x".repeat(17_000)))
                    .isInstanceOfAny(EOFException.class, SocketException.class, SSLException.class);
        }
    }

    @Test
    void observeTakesPlainAndAnonymousClientsButNoWrongPasswordAndEnforceClosesThem() throws Exception {
        setMode(SecurityMode.OBSERVE);
        try (var plain = new RawKafkaClient(port.address());
                var exposing = new RawKafkaClient(port.address());
                RawKafkaClient anonymous = port.connect();
                RawKafkaClient wrong = port.connect();
                RawKafkaClient user = port.loggedIn("shop")) {
            assertThat(describeTopic(plain)).isEqualTo(Errors.NONE);
            assertThat(describeTopic(anonymous)).isEqualTo(Errors.NONE);
            assertThat(handshake(exposing, "PLAIN").errorCode()).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM.code());
            assertThat(plain(wrong, "shop", "guess").errorCode()).isEqualTo(FAILED);
            assertThat(wrong.isClosed()).isTrue();
            Map<String, Object> scram = port.config("SCRAM-SHA-256", "shop", PASSWORD);
            scram.put("security.protocol", "SASL_PLAINTEXT");
            describeWith(scram);

            setMode(SecurityMode.ENFORCE);

            assertThat(plain.isClosed()).isTrue();
            assertThat(anonymous.isClosed()).isTrue();
            assertThat(describeTopic(user)).isEqualTo(Errors.NONE);
        } finally {
            setMode(SecurityMode.ENFORCE);
        }
    }

    @Test
    @LongRunning("2,000 sockets, and the time limit of a login")
    void strangersTakeLittleHeapAndAreClosedWhileAUserGetsIn() throws Exception {
        byte[] hugeCount = {-1, -1, -1, -1, 7};
        List<RawKafkaClient> strangers = new ArrayList<>();
        try (RawKafkaClient earlier = port.loggedIn("shop")) {
            long heapBefore = heapInUse();
            var sockets = SecuredKafkaPort.tls(cluster.authority(), null).getSocketFactory();
            for (int i = 0; i < 400; i++) {
                Socket socket = sockets.createSocket(
                        port.address().host(), port.address().port());
                var stranger = new RawKafkaClient(socket);
                strangers.add(stranger);
                stranger.call(ApiKeys.API_VERSIONS, (short) 0, new ApiVersionsRequestData());
                switch (i % 8) {
                    // A name of 2 GB, and then two billion tagged fields.
                    case 0 -> stranger.send(ApiKeys.API_VERSIONS, (short) 3, 1, hugeCount);
                    case 1 -> stranger.send(ApiKeys.API_VERSIONS, (short) 3, 1, new byte[] {1, 1, -1, -1, -1, -1, 7});
                    case 2 -> stranger.send(ApiKeys.PRODUCE, (short) 9, 1, hugeCount);
                    default ->
                        stranger.out.write(ByteBuffer.allocate(16_000)
                                .putInt(16_384)
                                .putShort(ApiKeys.API_VERSIONS.id)
                                .array());
                }
            }
            for (int i = 0; i < 2_000; i++) {
                strangers.add(new RawKafkaClient(port.address()));
            }

            describeWith(port.config("SCRAM-SHA-512", "shop", PASSWORD));
            assertThat(describeTopic(earlier)).isEqualTo(Errors.NONE);
            // This heap also has the strangers' own sockets.
            assertThat(heapInUse() - heapBefore).isLessThan(48 << 20);
            for (RawKafkaClient stranger : strangers) {
                assertThat(stranger.isClosed()).isTrue();
            }
        } finally {
            for (RawKafkaClient stranger : strangers) {
                stranger.close();
            }
        }
    }

    @Test
    @LongRunning("several tokens have to expire")
    void aProducerThatRenewsItsTokenUnderLoadLosesNothing() throws Exception {
        Map<String, Object> config = port.config(Map.of(
                "sasl.mechanism",
                "OAUTHBEARER",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
                "sasl.login.callback.handler.class",
                BriefTokens.class,
                "sasl.login.refresh.window.factor",
                0.5,
                "sasl.login.refresh.min.period.seconds",
                (short) 0,
                "sasl.login.refresh.buffer.seconds",
                (short) 0));
        List<Long> offsets = new ArrayList<>();
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            eventually().pollInSameThread().until(() -> {
                for (Future<RecordMetadata> sent : IntStream.range(0, 100)
                        .mapToObj(i -> producer.send(new ProducerRecord<>(TOPIC, new byte[1_000])))
                        .toList()) {
                    offsets.add(sent.get().offset());
                }
                return producer.metrics().entrySet().stream()
                        .anyMatch(metric -> metric.getKey().name().equals("successful-reauthentication-total")
                                && (double) metric.getValue().metricValue() >= 3);
            });
        }

        assertThat(offsets).isSorted().doesNotHaveDuplicates();
        assertThat(cluster.endOffset(orders())).isEqualTo(offsets.get(0) + offsets.size());
    }

    /** Gives a Java client tokens that last a few seconds. */
    public static final class BriefTokens implements AuthenticateCallbackHandler {
        private static final Duration LIFETIME = Duration.ofSeconds(8);

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

        @Override
        public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
            if (!(callbacks[0] instanceof OAuthBearerTokenCallback callback)) {
                throw new UnsupportedCallbackException(callbacks[0]);
            }
            long now = System.currentTimeMillis();
            try {
                callback.token(new BasicOAuthBearerToken(
                        issuer.signed("shop", LIFETIME), Set.of(), now + LIFETIME.toMillis(), "shop", now));
            } catch (JoseException e) {
                throw new IOException(e);
            }
        }

        @Override
        public void close() {}
    }

    private static PartitionId orders() {
        return TestClient.partition(cluster.metadata().getTopics(0).getTopicId(), 0);
    }

    /** The node notices the close while it reads, or while it writes its part of the handshake. */
    @Test
    void aClientThatLeavesDuringTheTlsHandshakeIsNoWarning() throws Exception {
        InetAddress client = InetAddress.getLoopbackAddress();
        int before = LOG.list.size();
        for (int i = 0; i < 20; i++) {
            SSLEngine tls = SSLContext.getDefault().createSSLEngine();
            tls.setUseClientMode(true);
            ByteBuffer hello = ByteBuffer.allocate(tls.getSession().getPacketBufferSize());
            tls.wrap(ByteBuffer.allocate(0), hello);
            try (var socket = new Socket(client, port.address().port())) {
                socket.setSoLinger(i % 2 == 0, 0);
                socket.getOutputStream().write(hello.array(), 0, hello.position());
                if (i % 4 < 2) {
                    assertThat(socket.getInputStream().read()).isNotNegative();
                }
            }
        }

        eventually().untilAsserted(() -> assertLogged("closed during the TLS handshake"));
        assertThat(List.copyOf(LOG.list).stream().skip(before))
                .noneMatch(event -> event.getLevel() == Level.WARN
                        && event.getFormattedMessage().contains("handshake"));
    }

    @Test
    void aProbeThatExpectsAnotherCertificateIsNoFailedLogin() throws Exception {
        int before = LOG.list.size();
        var socket = new Socket("127.0.0.1", port.address().port(), InetAddress.getByName("127.0.0.77"), 0);

        assertThat(TlsProbe.mismatch(socket, "127.0.0.1", new byte[1], HOUR)).isPresent();

        describeWith(port.config("PLAIN", "shop", PASSWORD));
        assertThat(List.copyOf(LOG.list).stream().skip(before))
                .noneMatch(event -> event.getLevel() == Level.WARN
                        && event.getFormattedMessage().contains("127.0.0.77"));
    }

    private static CertifiedKey certificate(String user) {
        return cluster.authority().issueUser(user, HOUR, Instant.now());
    }

    private static void describeWith(Map<String, Object> config) throws Exception {
        try (Admin admin = Admin.create(config)) {
            assertThat(admin.describeTopics(List.of(TOPIC)).allTopicNames().get())
                    .containsKey(TOPIC);
        }
    }

    private static void setMode(SecurityMode mode) {
        var request = SetSecurityModeRequest.newBuilder().setMode(mode).build();
        assertThat(cluster.client(1)
                        .security()
                        .setSecurityMode(request)
                        .getError()
                        .getMessage())
                .isEmpty();
    }

    private static void assertLogged(String text) {
        assertThat(LOG.list).extracting(ILoggingEvent::getFormattedMessage).anyMatch(line -> line.contains(text));
    }

    private static long heapInUse() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
