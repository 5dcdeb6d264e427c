package io.raftlog.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.common.JavaProgram;
import io.raftlog.model.Acl;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tools.cli.Main;
import io.raftlog.tools.cluster.LocalCluster;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.security.oauthbearer.FileJwtRetriever;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kafka clients of four languages log in with each mechanism that they have, and write. The mechanism {@code SSL} is a
 * client certificate. {@code .ci/install} installs the clients; a missing one fails its tests.
 */
@LongRunning("a process for each client and mechanism")
class OtherClientsLoginTest {
    private static final String PASSWORD = "correct horse battery";
    private static final String ISSUER = "https://id.example.com";

    private static final String PYTHON = """
            import sys
            from kafka import KafkaProducer
            server, mechanism, password = sys.argv[1:]
            class Token:
                def token(self):
                    return open('token').read()
            login = (dict(security_protocol='SSL', ssl_certfile='shop.pem', ssl_keyfile='shop.pem') if mechanism == 'SSL' else
                     dict(security_protocol='SASL_SSL', sasl_mechanism=mechanism, sasl_plain_username='shop',
                          sasl_plain_password=password, sasl_oauth_token_provider=Token()))
            producer = KafkaProducer(bootstrap_servers=server, ssl_cafile='ca.pem', **login)
            print('offset', producer.send('orders', b'python').get(60).offset)
            """;

    private static final String JAVASCRIPT = """
            const read = name => require('fs').readFileSync(name, 'utf8');
            const [server, mechanism, password] = process.argv.slice(1);
            const login = mechanism === 'SSL'
                ? { ssl: { ca: read('ca.pem'), cert: read('shop.pem'), key: read('shop.pem') } }
                : { ssl: { ca: read('ca.pem') }, sasl: { mechanism, username: 'shop', password,
                    oauthBearerProvider: async () => ({ value: read('token') }) } };
            const producer = new (require('kafkajs').Kafka)({
                brokers: [server], connectionTimeout: 30000, retry: { retries: 0 }, ...login }).producer();
            producer.connect()
                .then(() => producer.send({ topic: 'orders', messages: [{ value: 'kafkajs' }] }))
                .then(sent => { console.log('offset', sent[0].baseOffset); process.exit(0); })
                .catch(error => { console.log(error.message); process.exit(1); });
            """;

    @TempDir
    static Path folder;

    private static HttpsServer issuer;
    private static LocalCluster cluster;
    private static String server;

    private record Result(int exitCode, String output) {}

    @BeforeAll
    static void startNode() throws Exception {
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withSecure(true).withFirstPort(TestPorts.nextCluster()));
        ClusterAuthority authority = cluster.keys().orElseThrow().authority();
        Files.writeString(folder.resolve("cluster.pem"), authority.toPem());
        Files.writeString(folder.resolve("ca.pem"), authority.certificatesPem());
        CertifiedKey shop = authority.issueUser("shop", Duration.ofHours(1), Instant.now());
        Files.writeString(folder.resolve("shop.pem"), shop.keyPem() + shop.chainPem());
        startIssuer(authority.issueServer(List.of("127.0.0.1"), Instant.now()));
        cluster.configure(Map.of(
                "default.partitions",
                "1",
                "oidc.issuer",
                ISSUER,
                "oidc.audience",
                "raftlog",
                "oidc.jwks.url",
                "https://127.0.0.1:" + issuer.getAddress().getPort() + "/",
                "oidc.ca",
                folder.resolve("ca.pem").toString()));
        cluster.start();
        server = cluster.kafkaServers();
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            Acl orders =
                    Acl.allow("shop", Acl.Operation.ALL, Acl.ResourceType.TOPIC, "orders", Acl.PatternType.LITERAL);
            client.admin()
                    .security()
                    .createUser("shop", PASSWORD, List.of(orders))
                    .get();
            client.admin().security().setExternal("shop", true).get();
        }
    }

    /** Publishes a signing key over HTTPS, and writes a token for the user shop. */
    private static void startIssuer(CertifiedKey certificate) throws Exception {
        RsaJsonWebKey key = RsaJwkGenerator.generateJwk(2048);
        var claims = new JwtClaims();
        claims.setIssuer(ISSUER);
        claims.setAudience("raftlog");
        claims.setSubject("shop");
        claims.setExpirationTimeMinutesInTheFuture(60);
        var token = new JsonWebSignature();
        token.setPayload(claims.toJson());
        token.setAlgorithmHeaderValue("RS256");
        token.setKey(key.getPrivateKey());
        Files.writeString(folder.resolve("token"), token.getCompactSerialization());

        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry(
                "issuer", certificate.key(), new char[0], certificate.chain().toArray(X509Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, new char[0]);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), null, null);
        issuer = HttpsServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        issuer.setHttpsConfigurator(new HttpsConfigurator(tls));
        issuer.createContext("/", exchange -> {
            byte[] body = new JsonWebKeySet(key).toJson().getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        issuer.start();
    }

    @AfterAll
    static void stopNode() {
        cluster.destroy();
        issuer.stop(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "OAUTHBEARER", "SSL"})
    void java(String mechanism) throws Exception {
        Map<String, Object> config = new HashMap<>(Map.of(
                "bootstrap.servers",
                server,
                "security.protocol",
                mechanism.equals("SSL") ? "SSL" : "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                folder.resolve("ca.pem").toString()));
        String modules = "org.apache.kafka.common.security.";
        String password = " required username=\"shop\" password=\"" + PASSWORD + "\";";
        String tokenUrl = folder.resolve("token").toUri().toString();
        config.put("sasl.mechanism", mechanism);
        config.putAll(
                switch (mechanism) {
                    case "SSL" ->
                        Map.of(
                                "ssl.keystore.type",
                                "PEM",
                                "ssl.keystore.location",
                                folder.resolve("shop.pem").toString());
                    case "OAUTHBEARER" ->
                        Map.of(
                                "sasl.jaas.config",
                                modules + "oauthbearer.OAuthBearerLoginModule required;",
                                "sasl.login.callback.handler.class",
                                OAuthBearerLoginCallbackHandler.class.getName(),
                                "sasl.oauthbearer.jwt.retriever.class",
                                FileJwtRetriever.class.getName(),
                                "sasl.oauthbearer.token.endpoint.url",
                                tokenUrl);
                    case "PLAIN" -> Map.of("sasl.jaas.config", modules + "plain.PlainLoginModule" + password);
                    default -> Map.of("sasl.jaas.config", modules + "scram.ScramLoginModule" + password);
                });
        System.setProperty(BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG, tokenUrl);

        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            assertThat(producer.send(new ProducerRecord<>("orders", "java"))
                            .get()
                            .hasOffset())
                    .isTrue();
        } finally {
            System.clearProperty(BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG);
        }
    }

    /** Debian's kcat can send only unsigned tokens, so OAUTHBEARER is tested as a refusal. */
    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "SSL"})
    void kcat(String mechanism) throws Exception {
        Files.writeString(folder.resolve("line"), "kcat " + mechanism + "\n");

        Result written = kcat(mechanism, PASSWORD, "-P", "-t", "orders", "-l", "line");

        assertThat(written.exitCode()).as(written.output()).isZero();
        assertThat(kcat(mechanism, PASSWORD, "-C", "-t", "orders", "-e", "-q").output())
                .contains("kcat " + mechanism);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "OAUTHBEARER", "SSL"})
    void python(String mechanism) throws Exception {
        assertThat(run("/usr/bin/python3", "-c", PYTHON, server, mechanism, PASSWORD)
                        .output())
                .containsPattern("offset \\d");
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "OAUTHBEARER", "SSL"})
    void javaScript(String mechanism) throws Exception {
        assertThat(run("node", "-e", JAVASCRIPT, server, mechanism, PASSWORD).output())
                .containsPattern("offset \\d");
    }

    @Test
    void theClientsShowWhyALoginHasFailed() throws Exception {
        assertThat(kcat("SCRAM-SHA-512", "guess", "-L").output()).contains("wrong user name or password");
        assertThat(kcat(
                                "OAUTHBEARER",
                                "",
                                "-L",
                                "-X",
                                "enable.sasl.oauthbearer.unsecure.jwt=true",
                                "-X",
                                "sasl.oauthbearer.config=principal=shop")
                        .output())
                .contains("the token is not valid");
        assertThat(run("node", "-e", JAVASCRIPT, server, "PLAIN", "guess").output())
                .contains("wrong user name or password");
    }

    /** The name and the password have characters that need quoting in one language or another. */
    @ParameterizedTest
    @ValueSource(strings = {"--password-from=quoted", "--valid=1h"})
    void theSettingsOfUserConfigWorkAsPrinted(String login) throws Exception {
        String user = "o'hara \"" + login.length();
        Files.writeString(folder.resolve("quoted"), "a \"b\" \\n 'c' `${d}` #e=%s hörse\n");
        Files.writeString(folder.resolve("line"), "kcat\n");
        raftlog("user", "create", user, "--password-from=quoted", "--writes=orders", "--creates=orders");
        for (var file : Map.of("librdkafka", "kcat.conf", "python", "printed.py", "kafkajs", "printed.js")
                .entrySet()) {
            String settings = raftlog("user", "config", user, login, "--for", file.getKey());
            Files.writeString(folder.resolve(file.getValue()), settings);
        }

        Result kcat = run("kcat", "-F", "kcat.conf", "-P", "-t", "orders", "-l", "line");
        Result python = run("/usr/bin/python3", "-B", "-c", """
                from kafka import KafkaProducer
                from printed import SETTINGS
                print('offset', KafkaProducer(**SETTINGS).send('orders', b'python').get(60).offset)
                """);
        Result kafkajs = run("node", "-e", """
                const producer = new (require('kafkajs').Kafka)(require('./printed.js')).producer();
                producer.connect()
                    .then(() => producer.send({ topic: 'orders', messages: [{ value: 'kafkajs' }] }))
                    .then(sent => { console.log('offset', sent[0].baseOffset); process.exit(0); });
                """);

        assertThat(kcat.exitCode()).as(kcat.output()).isZero();
        assertThat(python.output()).containsPattern("offset \\d");
        assertThat(kafkajs.output()).containsPattern("offset \\d");
    }

    /** Runs a command as the admin, and returns its standard output. */
    private static String raftlog(String... arguments) throws Exception {
        Stream<String> admin = Stream.of("-b", cluster.bootstrapServers(), "--security-file", "cluster.pem");
        Path errors = folder.resolve("errors");
        Process process = JavaProgram.of(
                        Main.class, Stream.concat(admin, Stream.of(arguments)).toArray(String[]::new))
                .directory(folder.toFile())
                .redirectErrorStream(false)
                .redirectError(errors.toFile())
                .start();
        String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(Files.readString(errors)).isZero();
        return printed;
    }

    private static Result kcat(String mechanism, String password, String... arguments) throws Exception {
        List<String> settings = mechanism.equals("SSL")
                ? List.of("security.protocol=SSL", "ssl.certificate.location=shop.pem", "ssl.key.location=shop.pem")
                : List.of(
                        "security.protocol=SASL_SSL",
                        "sasl.mechanism=" + mechanism,
                        "sasl.username=shop",
                        "sasl.password=" + password);
        List<String> command = new ArrayList<>(List.of("kcat", "-b", server, "-X", "ssl.ca.location=ca.pem"));
        settings.forEach(setting -> command.addAll(List.of("-X", setting)));
        command.addAll(List.of(arguments));
        return run(command.toArray(String[]::new));
    }

    private static Result run(String... command) throws Exception {
        Path printed = Files.createTempFile(folder, "printed", "");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(printed.toFile());
        builder.environment()
                .put(
                        "NODE_PATH",
                        Path.of("target", "npm", "node_modules")
                                .toAbsolutePath()
                                .toString());
        Process process = builder.start();
        if (!process.waitFor(KafkaClients.DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
            process.destroyForcibly().waitFor();
        }
        return new Result(process.exitValue(), Files.readString(printed));
    }
}
