package io.raftlog.tools.cli.local;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.raftlog.broker.TestCluster;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.Consumer;
import io.raftlog.client.Credentials;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.StartFrom;
import io.raftlog.client.Tls;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tools.admin.security.Grants;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.EllipticCurveJsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.NumericDate;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** The SDK and an HTTP client against one node that enforces security. */
@Slow("starts a node")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecuredClientPortsTest {
    private static final String PASSWORD = "correct: hörse battery";

    private static final char[] PASSPHRASE = {'x'};
    private static final String ISSUER = "https://issuer.example";

    private SecuredNodes nodes;
    private HttpsServer issuer;
    private EllipticCurveJsonWebKey signingKey;
    private RaftlogClient admin;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        nodes = new SecuredNodes(folder);
        startIssuer();
        Path ca = Files.writeString(folder.resolve("issuer-ca.pem"), nodes.authority.certificatesPem());
        nodes.start(
                1,
                id -> Map.of(
                        "listen",
                        nodes.address("default", id) + ",plain://" + nodes.address("plain", id) + ",decoy://"
                                + nodes.address("decoy", id),
                        "kafka.listen",
                        nodes.address("kafka", id).toString(),
                        "advertised",
                        "decoy://" + nodes.address("impostor", id),
                        "oidc.issuer",
                        ISSUER,
                        "oidc.audience",
                        "raftlog",
                        "oidc.jwks.url",
                        "https://127.0.0.1:" + issuer.getAddress().getPort() + "/keys",
                        "oidc.ca",
                        ca.toString(),
                        "listener.plain.security",
                        "off"));
        admin = RaftlogClient.connect(nodes.admin());
        admin.admin().security().createUser("shop", PASSWORD, List.of()).join();
    }

    @AfterAll
    void stop() {
        admin.close();
        nodes.close();
        issuer.stop(0);
    }

    @Test
    void aUserWritesAndReadsWithAPassword() {
        ClientConfig user = userOfNewTopic("orders");
        String large = "x".repeat(300_000);

        try (RaftlogClient client = RaftlogClient.connect(user);
                Producer<String, String> producer = producer(client)) {
            producer.send("orders", null, large).join();

            assertThat(read(client, "orders", 1)).containsExactly(large);
            assertThat(client.admin().security().whoAmI().join().principal()).isEqualTo("User:orders");
        }
    }

    @Test
    void grpcLogsNoPasswordAtTheLowestLevel() {
        var libraries = (Logger) LoggerFactory.getLogger("io.grpc");
        var log = new ListAppender<ILoggingEvent>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        libraries.addAppender(log);
        libraries.setAdditive(false);
        libraries.setLevel(Level.TRACE);
        try (RaftlogClient client = RaftlogClient.connect(login("shop", PASSWORD))) {
            client.admin().security().whoAmI().join();
        } finally {
            libraries.setLevel(null);
            libraries.setAdditive(true);
            libraries.detachAppender(log);
        }

        assertThat(log.list).map(ILoggingEvent::getFormattedMessage).noneMatch(line -> line.contains("Basic "));
    }

    @Test
    void aProducerThatMayWriteNowhereIsRefusedUntilItMay() {
        userOfNewTopic("later");
        var security = admin.admin().security();
        Acl describe = allow("reader", Acl.Operation.DESCRIBE, Acl.ResourceType.TOPIC, "later");
        Acl write = allow("reader", Acl.Operation.WRITE, Acl.ResourceType.TOPIC, "later");
        security.createUser("reader", PASSWORD, List.of(describe)).join();

        try (RaftlogClient client = RaftlogClient.connect(login("reader", PASSWORD));
                Producer<String, String> producer = producer(client)) {
            assertThat(catchThrowable(producer.send("later", null, "denied")::join))
                    .hasMessageContaining(ErrorCode.NOT_AUTHORIZED.label());
            security.addAcls(List.of(write), ChangeMode.APPLY).join();
            producer.send("later", null, "allowed").join();

            assertThat(read(admin, "later", 1)).containsExactly("allowed");
        }
    }

    @Test
    void aWrongPasswordAndAnUnknownUserLookAlike() {
        RefusedException wrong = refusal(login("shop", "a guess"));
        RefusedException unknown = refusal(login("nobody", "a guess"));

        assertThat(wrong.code()).isEqualTo(ErrorCode.AUTHENTICATION_FAILED);
        assertThat(wrong).hasMessage(unknown.getMessage()).hasMessageNotContaining("a guess");
    }

    @Test
    void aClientWithoutALoginIsToldWhatItLacks() {
        RefusedException plain = refusal(ClientConfig.of(List.of(nodes.address("default", 1))));

        assertThat(plain.code()).isEqualTo(ErrorCode.TLS_REQUIRED);
        assertThat(plain.hint()).contains("withTls");
        assertThat(refusal(nodes.withoutLogin()).code()).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void aTlsClientIsToldThatAPortSpeaksNoTls() {
        assertThat(refusal(login("shop", PASSWORD).withBootstrapServers(List.of(nodes.address("plain", 1)))))
                .hasMessageContaining("speaks no TLS");
    }

    @Test
    void aTlsClientIsToldThatAPortIsForKafkaClients() {
        assertThat(refusal(login("shop", PASSWORD).withBootstrapServers(List.of(nodes.address("kafka", 1)))))
                .hasMessageContaining("a port for Kafka clients");
    }

    @Test
    void theNodeWarnsBeforeALongLivedClientCertificateExpires() {
        Map<String, Duration> ages = Map.of("new", Duration.ZERO, "old", Duration.ofDays(360));
        List<RaftlogClient> clients = new ArrayList<>();
        ages.forEach((user, age) -> clients.add(withCertificate(user, Duration.ofDays(365), age)));
        clients.add(withCertificate("brief", Duration.ofHours(1), Duration.ofMinutes(50)));
        try {
            clients.forEach(client -> client.admin().security().whoAmI().join());

            eventually()
                    .untilAsserted(() -> assertThat(
                                    admin.admin().nodeStatus(1).join().notices().toString())
                            .contains("user \"old\"")
                            .doesNotContain("\"new\"", "\"brief\""));
        } finally {
            clients.forEach(RaftlogClient::close);
        }
    }

    private RaftlogClient withCertificate(String user, Duration lifetime, Duration age) {
        var key = nodes.authority.issueUser(user, lifetime, Instant.now().minus(age));
        return RaftlogClient.connect(
                nodes.withoutLogin().withCredentials(Credentials.certificate(key.key(), key.chain())));
    }

    @Test
    void callersOfAListenerWithoutSecurityAreAnonymous() {
        try (RaftlogClient client = RaftlogClient.connect(ClientConfig.of(List.of(nodes.address("plain", 1))))) {
            assertThat(client.admin().security().whoAmI().join().principal()).isEqualTo("User:ANONYMOUS");
            assertThat(catchThrowable(client.admin().createTopic(NewTopic.of("anybody"))::join))
                    .hasMessageContaining(ErrorCode.NOT_AUTHORIZED.label());
        }
    }

    /** The listener "decoy" advertises the impostor's address, so its clients take the impostor for the leader. */
    @ParameterizedTest
    @CsvSource({"true, other.example, is not for the host name 127.0.0.1", "false, 127.0.0.1, is not from a CA"})
    void anImpostorGetsNoPasswordAlsoIfANodeNamesItAsTheLeader(boolean sameCa, String host, String reason)
            throws Exception {
        ClientConfig user = userOfNewTopic("lured-" + host);
        ClusterAuthority issuer = sameCa ? nodes.authority : ClusterAuthority.create(Instant.now());
        NodeAddress address = nodes.address("impostor", 1);

        try (var impostor = new Impostor(address, issuer.issueServer(List.of(host), Instant.now()));
                RaftlogClient client =
                        RaftlogClient.connect(user.withBootstrapServers(List.of(nodes.address("decoy", 1))));
                Producer<String, String> producer = producer(client)) {
            assertThat(refusal(user.withBootstrapServers(List.of(address)))).hasMessageContaining(reason);
            assertThat(catchThrowable(producer.send("lured-" + host, null, "secret")::join))
                    .cause()
                    .isInstanceOf(RefusedException.class)
                    .hasMessageContaining(reason);
            // The node probes the addresses that it advertises, so the impostor could read what it is sent.
            eventually().untilAsserted(() -> assertThat(impostor.handshakes).hasPositiveValue());
            assertThat(impostor.readable).hasValue(0);
        }
    }

    /** A TLS server that counts the completed handshakes, and the connections on which it could read a byte. */
    private static final class Impostor implements AutoCloseable {
        final AtomicInteger handshakes = new AtomicInteger();
        final AtomicInteger readable = new AtomicInteger();
        private final ServerSocket server;
        private final Thread thread = new Thread(this::accept, "impostor");

        Impostor(NodeAddress address, CertifiedKey key) throws Exception {
            server = serverTls(key)
                    .getServerSocketFactory()
                    .createServerSocket(address.port(), 0, InetAddress.getByName(address.host()));
            thread.start();
        }

        private void accept() {
            while (!server.isClosed()) {
                try (var client = (SSLSocket) server.accept()) {
                    client.setSoTimeout((int) TestCluster.TIMEOUT.toMillis());
                    client.startHandshake();
                    handshakes.incrementAndGet();
                    if (client.getInputStream().read() >= 0) {
                        readable.incrementAndGet();
                    }
                } catch (IOException expected) {
                    // The client has refused the certificate, or the test has ended.
                }
            }
        }

        @Override
        public void close() throws IOException {
            server.close();
        }
    }

    @Test
    void aCertificateOfAnotherCaIsRefused() {
        CertifiedKey foreign = ClusterAuthority.create(Instant.now()).issueAdmin(Instant.now());

        assertThat(refusal(
                        nodes.withoutLogin().withCredentials(Credentials.certificate(foreign.key(), foreign.chain()))))
                .hasMessageContaining("does not accept this client's certificate");
    }

    @Test
    void aCommaInACommonNameDoesNotMakeAnotherUser(@TempDir Path folder) throws Exception {
        CertifiedKey key = nodes.authority.issueUser("admin,x", Duration.ofHours(1), Instant.now());
        Path both = Files.writeString(folder.resolve("user.pem"), key.keyPem() + key.chainPem());
        Path ca = Files.writeString(folder.resolve("ca.pem"), nodes.authority.certificatesPem());
        ClientConfig config =
                nodes.withoutLogin().withTls(Tls.trusting(ca)).withCredentials(Credentials.certificate(both, both));

        try (RaftlogClient client = RaftlogClient.connect(config)) {
            assertThat(client.admin().security().whoAmI().join().principal()).isEqualTo("User:admin,x");
        }
    }

    @Test
    void aDisconnectedUserLosesItsRunningStreamAndFetch() {
        try (RaftlogClient client = RaftlogClient.connect(userOfNewTopic("revoked"));
                Producer<String, String> producer = producer(client);
                Consumer<String, String> consumer = client.consumer(Serdes.string(), Serdes.string())
                        .startFrom(StartFrom.beginning())
                        .build()) {
            producer.send("revoked", null, "before").join();
            consumer.assignTopic("revoked");
            eventually()
                    .pollInSameThread()
                    .until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());

            admin.admin()
                    .security()
                    .setPasswordAndDisconnect("revoked", "another long password")
                    .join();

            eventually()
                    .pollInSameThread()
                    .untilAsserted(() -> assertThat(catchThrowable(() -> consumer.poll(Duration.ofMillis(100))))
                            .hasMessageContaining(ErrorCode.AUTHENTICATION_FAILED.label()));
            assertThat(catchThrowable(producer.send("revoked", null, "after")::join))
                    .cause()
                    .isInstanceOf(RaftlogException.class)
                    .hasMessageContaining(ErrorCode.AUTHENTICATION_FAILED.label());
        }
        assertThat(read(admin, "revoked", 1)).containsExactly("before");
    }

    @Test
    @LongRunning("waits for an expiry")
    void aClientWhoseCertificatesExpireUnderLoadLosesNothing() {
        userOfNewTopic("renewed");
        var issued = new AtomicInteger();
        Credentials shortLived = Credentials.certificate(() -> SecuredNodes.entry(nodes.authority.issueUser(
                "renewed",
                // The first certificate is read when the client is created, and the second for its connection.
                issued.incrementAndGet() == 2 ? Duration.ofSeconds(4) : Duration.ofHours(1),
                Instant.now())));
        var sent = new AtomicInteger();

        try (RaftlogClient client = RaftlogClient.connect(nodes.withoutLogin().withCredentials(shortLived));
                Producer<String, String> producer = producer(client)) {
            eventually().pollInSameThread().until(() -> {
                producer.send("renewed", null, String.valueOf(sent.getAndIncrement()));
                return issued.get() > 2;
            });
            producer.flush();
        }

        assertThat(read(admin, "renewed", sent.get()))
                .isEqualTo(
                        IntStream.range(0, sent.get()).mapToObj(String::valueOf).toList());
    }

    @Test
    @LongRunning("waits for an expiry")
    void aClientWhoseTokensExpireUnderLoadLosesNothing() {
        userOfNewTopic("oidc");
        List<Instant> expiries = new CopyOnWriteArrayList<>();
        Credentials tokens = Credentials.token(() -> {
            expiries.add(Instant.now().plusSeconds(expiries.isEmpty() ? 4 : 3_600));
            return token("oidc", expiries.get(expiries.size() - 1));
        });
        var sent = new AtomicInteger();

        try (RaftlogClient client = RaftlogClient.connect(nodes.withoutLogin().withCredentials(tokens));
                Producer<String, String> producer = producer(client)) {
            eventually().pollInSameThread().until(() -> {
                producer.send("oidc", null, String.valueOf(sent.getAndIncrement()));
                return Instant.now().isAfter(expiries.get(0).plusSeconds(1));
            });
            producer.flush();
        }

        assertThat(read(admin, "oidc", sent.get()))
                .isEqualTo(
                        IntStream.range(0, sent.get()).mapToObj(String::valueOf).toList());
    }

    @Test
    @LongRunning("waits for an expiry")
    void aRememberedTokenIsRefusedOnceItHasExpired() {
        userOfNewTopic("expiring");
        Instant expiry = Instant.now().plusSeconds(8);
        String only = token("expiring", expiry);

        try (RaftlogClient client =
                RaftlogClient.connect(nodes.withoutLogin().withCredentials(Credentials.token(() -> only)))) {
            assertThat(client.admin().security().whoAmI().join().principal()).isEqualTo("User:expiring");
            eventually().until(() -> Instant.now().isAfter(expiry));

            assertThat(catchThrowable(client.admin().security().whoAmI()::join))
                    .hasMessageContaining(ErrorCode.AUTHENTICATION_FAILED.label())
                    .hasMessageNotContaining(only);
        }
    }

    @Test
    void aUserGetsInWhileStalledHandshakesAreHeld() throws Exception {
        NodeAddress port = nodes.address("default", 1);
        List<Socket> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < 300; i++) {
                stalled.add(new Socket(port.host(), port.port()));
                stalled.get(i).getOutputStream().write(new byte[] {0x16, 3, 1, 2, 0, 1});
            }

            try (RaftlogClient client = RaftlogClient.connect(login("shop", PASSWORD))) {
                assertThat(client.admin().security().whoAmI().join().principal())
                        .isEqualTo("User:shop");
            }
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
    }

    @Test
    void aFloodBeforeLoginIsNotRead() throws Exception {
        NodeAddress port = nodes.address("default", 1);
        byte[] emptySettings = {0, 0, 0, 4, 0, 0, 0, 0, 0};
        // HTTP/2 ignores frames of unknown types (RFC 9113, section 5.5). This one has 16 KiB.
        byte[] ignoredFrame = Arrays.copyOf(new byte[] {0, 0x40, 0, 0x7f}, 9 + (16 << 10));

        try (var socket = new Socket(port.host(), port.port())) {
            OutputStream out = socket.getOutputStream();
            out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            out.write(emptySettings);

            assertThat(catchThrowable(() -> {
                        for (int i = 0; i < 4_096; i++) {
                            out.write(ignoredFrame);
                        }
                    }))
                    .isInstanceOf(SocketException.class);
        }
    }

    @Test
    void metricsNeedALoginOverTlsAndShowOnlyWhatTheCallerMayDescribe() throws Exception {
        userOfNewTopic("visible");
        userOfNewTopic("hidden");
        admin.admin()
                .security()
                .createUser(
                        "prometheus",
                        PASSWORD,
                        List.of(
                                allow("prometheus", Acl.Operation.DESCRIBE, Acl.ResourceType.TOPIC, "visible"),
                                allow(
                                        "prometheus",
                                        Acl.Operation.DESCRIBE,
                                        Acl.ResourceType.CLUSTER,
                                        Acl.CLUSTER_NAME)))
                .join();
        try (Producer<String, String> producer = producer(admin)) {
            producer.send("visible", null, "v").join();
            producer.send("hidden", null, "v").join();
        }

        assertThat(get("http", "/metrics", "").statusCode()).isEqualTo(403);
        assertThat(get("http", "/metrics", "prometheus").statusCode()).isEqualTo(403);
        assertThat(get("https", "/metrics", "").statusCode()).isEqualTo(401);
        assertThat(get("https", "/metrics", "shop").body()).startsWith(ErrorCode.NOT_AUTHORIZED.label());
        assertThat(get("https", "/metrics", "prometheus").body())
                .contains("topic=\"visible\"")
                .doesNotContain("\"hidden\"")
                .containsPattern("raftlog_series_hidden\\{.*} 1");
    }

    /** A node that starts has no usable copy of the users, like one that has lacked its majority for a minute. */
    @Test
    void aNodeWithoutAMajorityServesItsOwnMetricsWithoutNames(@TempDir Path folder) throws Exception {
        try (var pair = new SecuredNodes(folder)) {
            pair.start(2, id -> Map.of());
            try (RaftlogClient owner = RaftlogClient.connect(pair.admin())) {
                var monitor = new Grants(
                        List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), true, false, false);
                owner.admin()
                        .security()
                        .createUser("prometheus", PASSWORD, monitor.aclsOf("prometheus"))
                        .join();
                owner.admin()
                        .createTopic(NewTopic.of("payroll").withPartitions(2).withReplicationFactor(1))
                        .join();
            }
            eventually()
                    .until(() -> pair.get("https", "/metrics", "prometheus", PASSWORD)
                            .body()
                            .contains("payroll"));

            pair.stop(2);
            pair.stop(1);
            pair.launch(1);

            eventually()
                    .untilAsserted(() -> assertThat(pair.get("https", "/metrics", "prometheus", PASSWORD)
                                    .body())
                            .containsPattern("raftlog_metadata_leader\\{.*} 0")
                            .doesNotContain("payroll"));
            assertThat(pair.get("https", "/metrics", "prometheus", "a guess").body())
                    .doesNotContain("raftlog_");
        }
    }

    @Test
    void healthChecksNeedNoLogin() throws Exception {
        assertThat(get("http", "/health/ready", "").statusCode()).isEqualTo(200);
        assertThat(get("https", "/health/live", "").statusCode()).isEqualTo(200);
        eventually().until(() -> get("http", "/health/cluster", "").statusCode() == 200);
    }

    /** Serves the key that signs {@link #token}. */
    private void startIssuer() throws Exception {
        signingKey = EcJwkGenerator.generateJwk(EllipticCurves.P256);
        signingKey.setKeyId("key");
        byte[] keys = new JsonWebKeySet(signingKey).toJson().getBytes(StandardCharsets.UTF_8);
        issuer = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        issuer.setHttpsConfigurator(
                new HttpsConfigurator(serverTls(nodes.authority.issueServer(List.of("127.0.0.1"), Instant.now()))));
        issuer.createContext("/keys", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, keys.length);
                exchange.getResponseBody().write(keys);
            }
        });
        issuer.start();
    }

    private String token(String user, Instant expiry) {
        var claims = new JwtClaims();
        claims.setIssuer(ISSUER);
        claims.setAudience("raftlog");
        claims.setSubject(user);
        claims.setExpirationTime(NumericDate.fromSeconds(expiry.getEpochSecond()));
        var signed = new JsonWebSignature();
        signed.setPayload(claims.toJson());
        signed.setAlgorithmHeaderValue("ES256");
        signed.setKeyIdHeaderValue(signingKey.getKeyId());
        signed.setKey(signingKey.getPrivateKey());
        try {
            return signed.getCompactSerialization();
        } catch (JoseException e) {
            throw new IllegalStateException(e);
        }
    }

    static SSLContext serverTls(CertifiedKey key) throws Exception {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setEntry("key", SecuredNodes.entry(key), new KeyStore.PasswordProtection(PASSPHRASE));
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, PASSPHRASE);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), null, null);
        return tls;
    }

    /** Creates a topic, and a user of the same name who may do everything with it. */
    private ClientConfig userOfNewTopic(String name) {
        admin.admin()
                .createTopic(NewTopic.of(name).withPartitions(1).withReplicationFactor(1))
                .join();
        admin.admin()
                .security()
                .createUser(name, PASSWORD, List.of(allow(name, Acl.Operation.ALL, Acl.ResourceType.TOPIC, name)))
                .join();
        admin.admin().security().setExternal(name, true).join();
        return login(name, PASSWORD);
    }

    private static Acl allow(String user, Acl.Operation operation, Acl.ResourceType type, String name) {
        return Acl.allow(user, operation, type, name, Acl.PatternType.LITERAL);
    }

    private ClientConfig login(String user, String password) {
        return nodes.withoutLogin().withCredentials(Credentials.password(user, password));
    }

    private static RefusedException refusal(ClientConfig config) {
        return catchThrowableOfType(
                RefusedException.class, () -> RaftlogClient.connect(config).close());
    }

    static Producer<String, String> producer(RaftlogClient client) {
        return client.producer(Serdes.string(), Serdes.string()).build();
    }

    /** Reads a topic from its start, until it has at least {@code count} values. */
    static List<String> read(RaftlogClient client, String topic, int count) {
        List<String> values = new ArrayList<>();
        try (Consumer<String, String> consumer = client.consumer(Serdes.string(), Serdes.string())
                .startFrom(StartFrom.beginning())
                .build()) {
            consumer.assignTopic(topic);
            eventually().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.size() >= count;
            });
        }
        return values;
    }

    /** @param user empty to send no credentials */
    private HttpResponse<String> get(String scheme, String path, String user) throws Exception {
        return nodes.get(scheme, path, user, PASSWORD);
    }
}
