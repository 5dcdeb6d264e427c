package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts nodes through the image's entry point, with the variables of the Compose file.
 * Simulated machines take the place of containers, and {@code /etc/hosts} that of their DNS.
 */
@LongRunning("several clusters on network hosts")
class ContainersTest {
    private static final List<String> NODES = List.of("rl1", "rl2", "rl3");
    private static final String CLIENT = "rl4";
    private static final String KEYS = "/etc/raftlog/keys";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private NetworkHosts hosts;

    @BeforeEach
    void install() throws IOException {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        hosts = NetworkHosts.on(folder, 4);
        for (int number = 1; number <= 4; number++) {
            hosts.installImage("rl" + number);
            hosts.run("rl" + number, "ln -s '" + folder + "' " + KEYS);
        }
    }

    @AfterEach
    void stop() {
        if (hosts != null) {
            hosts.close();
        }
    }

    @Test
    void theImageRunsANodeWithoutSettings() {
        start("rl1", Map.of());
        awaitReady("rl1");

        assertThat(hosts.run("rl1", """
                        raftlog topic create orders >/dev/null
                        echo hello | raftlog produce orders >/dev/null
                        raftlog consume orders -e
                        """)).isEqualTo("hello\n");
        // A request to a published port arrives from outside, and names the loopback address.
        assertThat(hosts.run(CLIENT, "curl -fsS -H 'Host: 127.0.0.1:9400' rl1:9400/topics"))
                .contains("orders");
    }

    /** Relays on this machine's loopback address take the place of the engine's port mapping. */
    @Test
    void theImageServesBothProtocolsBehindMappedPorts() throws Exception {
        hosts.run("rl1", "LOGS_DIRECTORY=/var/log setsid raftlog await-advertise </dev/null >/var/journal 2>&1 &");
        try (var kafkaPort = new PortMapping(hosts.address("rl1"), 19092);
                var sdkPort = new PortMapping(hosts.address("rl1"), 19401)) {
            hosts.run("rl1", "raftlog advertise " + kafkaPort.address() + " " + sdkPort.address());

            Map<String, Object> settings = Map.of("bootstrap.servers", kafkaPort.address());
            try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                producer.send(new ProducerRecord<>("orders", "key", "from Kafka"))
                        .get();
            }
            try (var client = RaftlogClient.connect(sdkPort.address());
                    var producer =
                            client.producer(Serdes.string(), Serdes.string()).build()) {
                producer.send("orders", "key", "from the SDK").get();
            }
        }

        assertThat(hosts.run("rl1", "raftlog consume orders -e -f '%v\\n'")).isEqualTo("from Kafka\nfrom the SDK\n");
        assertThat(hosts.run("rl1", "! raftlog advertise localhost:1")).contains("no node waits");
        assertThat(hosts.run("rl1", "! raftlog advertise 9092")).contains("usage");
    }

    @Test
    void theComposeFileStartsASecuredCluster() throws IOException {
        List<Container> containers = Container.ofCompose();
        String createKeys = Container.services().requiredAt("/keys/command/0").asText();
        hosts.run(CLIENT, "cd " + KEYS + "; rm cluster.pem\n" + createKeys);
        for (int i = 0; i < NODES.size(); i++) {
            start(NODES.get(i), containers.get(i).environment());
        }
        NODES.forEach(this::awaitReady);

        hosts.run("rl2", NetworkHosts.exports(containers.get(1).environment()) + "raftlog cluster health --wait 120s");
        assertThat(hosts.run(CLIENT, """
                        /opt/raftlog/bin/raftlog security ca %1$s/cluster.pem >ca.pem
                        export RAFTLOG_BOOTSTRAP=rl1:9401 RAFTLOG_CA_FILE=ca.pem
                        export RAFTLOG_USER=admin RAFTLOG_PASSWORD="$(cat %1$s/admin.password)"
                        /opt/raftlog/bin/raftlog topic create orders >/dev/null
                        echo hello | /opt/raftlog/bin/raftlog produce orders >/dev/null
                        /opt/raftlog/bin/raftlog consume orders -e
                        """.formatted(KEYS))).isEqualTo("hello\n");
        assertThat(hosts.run(CLIENT, "! /opt/raftlog/bin/raftlog topic list -b rl1:9401"))
                .contains("TLS");
    }

    private void start(String machine, Map<String, String> environment) {
        hosts.run(
                machine,
                NetworkHosts.exports(environment)
                        + "cd /var/lib/raftlog; LOGS_DIRECTORY=/var/log setsid raftlog server start </dev/null >/var/journal 2>&1 &");
    }

    private void awaitReady(String machine) {
        hosts.run(machine, "curl -fs --retry 120 --retry-delay 1 --retry-all-errors 127.0.0.1:9480/health/ready");
    }
}
