package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.tier.LongRunning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Runs the image in {@link Podman}, alone and as the Compose file describes. Each container has the network of a simulated machine, and
 * {@code /etc/hosts} takes the place of the engine's DNS.
 */
@LongRunning("several clusters in podman")
class ContainersTest {
    private static final String CLIENT = "rl4";

    /** An engine passes its proxy on to the containers. This one reaches nothing. */
    private static final Map<String, String> PROXY = Map.of("http_proxy", "http://127.0.0.1:1");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private NetworkHosts hosts;
    private Podman podman;

    @BeforeEach
    void install() throws Exception {
        assumeTrue(NetworkHosts.unavailable().isEmpty(), () -> "no machines: " + NetworkHosts.unavailable());
        hosts = NetworkHosts.on(folder, 4);
        podman = new Podman(hosts, CLIENT, folder);
    }

    @AfterEach
    void stop() {
        if (hosts != null) {
            hosts.close();
        }
    }

    @Test
    void theImageLoadsUnderItsNameAndRunsANodeWithoutSettings() throws IOException {
        assertThat(podman.run("podman images --format '{{.Repository}}:{{.Tag}}'"))
                .endsWith("/" + Podman.IMAGE + "\n")
                .hasLineCount(1);

        podman.startContainer("rl1", "rl1", Map.of(), Podman.IMAGE);
        awaitReady("rl1");

        assertThat(podman.exec("rl1", """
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
        podman.startContainer("rl1", "rl1", PROXY, "--env RAFTLOG_SECURITY=off " + Podman.IMAGE + " await-advertise");
        try (var kafkaPort = new PortMapping(hosts.address("rl1"), 19092);
                var sdkPort = new PortMapping(hosts.address("rl1"), 19401)) {
            podman.exec("rl1", "raftlog advertise " + kafkaPort.address() + " " + sdkPort.address());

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

        assertThat(podman.exec("rl1", "raftlog consume orders -e -f '%v\\n'")).isEqualTo("from Kafka\nfrom the SDK\n");
        assertThat(podman.exec("rl1", "! raftlog advertise localhost:1")).contains("no node waits");
        assertThat(podman.exec("rl1", "! raftlog advertise 9092")).contains("usage");
    }

    @Test
    void theComposeFileStartsASecuredClusterThatAPluginLogsInTo() throws IOException {
        JsonNode keys = Container.services().required("keys");
        podman.run(podman.runCommand(
                CLIENT,
                Map.of(),
                volumes(keys) + " --entrypoint "
                        + NetworkHosts.quote(keys.required("entrypoint").toString()) + " "
                        + keys.required("image").asString() + " " + words(keys.required("command"))));
        List<Container> nodes = Container.ofCompose();
        for (Container node : nodes) {
            String volumes = volumes(Container.services().required(node.host()));
            podman.startContainer(node.host(), node.host(), node.environment(), volumes + " " + node.image());
        }
        nodes.forEach(node -> awaitReady(node.host()));
        podman.exec("rl2", "raftlog cluster health --wait 120s");
        podman.exec("rl2", LoginPlugin.CREATE_USER);

        Path plugins = Files.createDirectory(folder.resolve("plugins"));
        LoginPlugin.writeJar(plugins);
        podman.run("chmod -R a+rX '" + plugins + "'");
        podman.startContainer(
                CLIENT,
                CLIENT,
                Map.of(),
                "--volume keys:/keys:ro --volume '" + plugins + ":/opt/raftlog/plugins:ro' " + Podman.IMAGE);
        assertThat(podman.exec(CLIENT, """
                        raftlog security ca /keys/cluster.pem >ca.pem
                        export RAFTLOG_BOOTSTRAP=rl1:9401 RAFTLOG_CA_FILE=ca.pem
                        export RAFTLOG_USER=admin RAFTLOG_PASSWORD="$(cat /keys/admin.password)"
                        /opt/raftlog/bin/raftlog topic create orders >/dev/null
                        echo hello | /opt/raftlog/bin/raftlog produce orders >/dev/null
                        /opt/raftlog/bin/raftlog consume orders -e
                        """)).isEqualTo("hello\n");
        assertThat(podman.exec(CLIENT, "! /opt/raftlog/bin/raftlog topic list -b rl1:9401"))
                .contains("TLS");

        awaitReady(CLIENT);
        podman.exec(CLIENT, "echo '" + LoginPlugin.clientProperties("ca.pem") + "' >source.properties");
        assertThat(podman.exec(CLIENT, "raftlog mirror --from rl1:9092 --from-config source.properties"))
                .contains("orders");
    }

    private static String volumes(JsonNode service) {
        return service.required("volumes")
                .valueStream()
                .map(volume -> "--volume " + volume.asString())
                .collect(Collectors.joining(" "));
    }

    private static String words(JsonNode list) {
        return list.valueStream()
                .map(word -> NetworkHosts.quote(word.asString()))
                .collect(Collectors.joining(" "));
    }

    /** Waits until the health check of the Compose file succeeds in a container. */
    private void awaitReady(String container) {
        NetworkHosts.await("the readiness of " + container, () -> {
            String check = words(Container.services().requiredAt("/rl1/healthcheck/test"))
                    .replace("'CMD'", "");
            return podman.exec(container, "http_proxy=" + PROXY.get("http_proxy") + check + " || echo no")
                    .isEmpty();
        });
    }
}
