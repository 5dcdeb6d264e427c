package io.raftlog.tools.cli.local;

import static io.raftlog.broker.TestCluster.eventually;
import static io.raftlog.tools.console.TestConsole.form;
import static io.raftlog.tools.console.TestConsole.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.access.Acls;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests logins on the ports behind a load balancer that ends TLS. */
@Slow("starts a secured node")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TlsEndingProxyTest {
    private static final String PASSWORD = "correct horse battery";

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private SecuredNodes nodes;
    private SSLServerSocket balancer;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        nodes = new SecuredNodes(folder);
        nodes.start(
                1,
                id -> Map.of(
                        "listen", nodes.address("default", id) + ",lb://" + nodes.address("lb", id),
                        "advertised", "lb://" + nodes.address("balancer", id),
                        "kafka.listen", "SASL_PLAINTEXT://" + nodes.address("kafka", id),
                        "console.listen", "127.0.0.1:0",
                        "listener.lb.security", "proxy",
                        "listener.http.security", "proxy",
                        "listener.console.security", "proxy"));
        startBalancer();
        try (RaftlogClient admin = RaftlogClient.connect(nodes.admin())) {
            admin.admin()
                    .createTopic(NewTopic.of("orders").withPartitions(1).withReplicationFactor(1))
                    .join();
            admin.admin()
                    .security()
                    .createUser("shop", PASSWORD, List.of(Acls.of("all topic orders"), Acls.of("describe cluster")))
                    .join();
        }
    }

    @AfterAll
    void stop() throws IOException {
        balancer.close();
        nodes.close();
        threads.shutdownNow();
    }

    @Test
    void theSdkLogsInThroughTheProxyAndMustDoSo() {
        ClientConfig stranger = nodes.withoutLogin().withBootstrapServers(List.of(nodes.address("balancer", 1)));

        try (RaftlogClient client =
                        RaftlogClient.connect(stranger.withCredentials(Credentials.password("shop", PASSWORD)));
                var producer = SecuredClientPortsTest.producer(client)) {
            producer.send("orders", null, "sdk").join();
        }
        assertThatThrownBy(() -> RaftlogClient.connect(stranger).close()).hasMessageContaining("requires a login");
    }

    @ParameterizedTest
    @CsvSource({"PLAIN, plain.PlainLoginModule", "SCRAM-SHA-512, scram.ScramLoginModule"})
    void kafkasClientsUseSaslPlaintext(String mechanism, String module) throws Exception {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                nodes.address("kafka", 1).toString(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "auto.offset.reset",
                "earliest",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security." + module + " required username=shop password=\"" + PASSWORD
                        + "\";");
        String value = mechanism.repeat(50_000);
        var partition = new TopicPartition("orders", 0);

        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            producer.send(new ProducerRecord<>("orders", value)).get();
            consumer.assign(List.of(partition));

            eventually()
                    .pollInSameThread()
                    .until(() -> consumer.poll(Duration.ofMillis(100)).records(partition).stream()
                            .anyMatch(record -> record.value().equals(value)));
        }
    }

    @Test
    void metricsNeedALoginButNoTls() throws Exception {
        var metrics = HttpRequest.newBuilder(
                URI.create("http://" + nodes.node(1).httpAddress().orElseThrow() + "/metrics"));
        String login = Base64.getEncoder().encodeToString(("shop:" + PASSWORD).getBytes(StandardCharsets.UTF_8));

        assertThat(send(metrics).statusCode()).isEqualTo(401);
        assertThat(send(metrics.header("Authorization", "Basic " + login)).statusCode())
                .isEqualTo(200);
    }

    @Test
    void theConsoleSetsSecureCookiesAndTheAuditLogHasTheBrowsersAddress() throws Exception {
        var login = HttpRequest.newBuilder(URI.create(nodes.consoles.get(0).url() + "/login"))
                .header("X-Forwarded-For", "10.6.6.6, 192.0.2.7");
        Path log = Path.of(nodes.settings.get(0).get("data.dir"), "audit.log");

        send(login.POST(form("user", "shop", "password", "wrong")));

        assertThat(send(login.POST(form("user", "shop", "password", PASSWORD)))
                        .headers()
                        .firstValue("Set-Cookie")
                        .orElseThrow())
                .contains("; Secure");
        eventually()
                .untilAsserted(() ->
                        assertThat(Files.readString(log)).containsPattern("login_failed.*raftlog-console@192.0.2.7"));
    }

    private void startBalancer() throws Exception {
        balancer = (SSLServerSocket)
                SecuredClientPortsTest.serverTls(nodes.authority.issueServer(List.of("127.0.0.1"), Instant.now()))
                        .getServerSocketFactory()
                        .createServerSocket(nodes.address("balancer", 1).port(), 0, InetAddress.getLoopbackAddress());
        NodeAddress target = nodes.address("lb", 1);
        threads.submit(() -> {
            while (true) {
                var client = (SSLSocket) balancer.accept();
                client.setHandshakeApplicationProtocolSelector((socket, offered) -> "h2");
                var node = new Socket(target.host(), target.port());
                threads.submit(() -> forward(client, node));
                threads.submit(() -> forward(node, client));
            }
        });
    }

    private static long forward(Socket from, Socket to) throws IOException {
        try (to) {
            return from.getInputStream().transferTo(to.getOutputStream());
        }
    }
}
