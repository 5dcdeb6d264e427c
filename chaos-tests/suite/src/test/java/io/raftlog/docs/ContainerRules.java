package io.raftlog.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.model.NodeAddress;
import io.raftlog.tools.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the configuration that a node gets from the image's entry point and the Compose file.
 * {@link ContainersTest} starts these nodes.
 */
class ContainerRules {
    @TempDir
    private Path folder;

    @Test
    void withSecurityOffTheImageIsASingleNodeForPublishedPorts() throws Exception {
        NodeConfig config =
                NodeConfig.load(null, throughEntrypoint(Map.of("RAFTLOG_SECURITY", "off"), "server start"), Map.of());

        assertThat(config.foundingNodes()).hasSize(1);
        assertThat(config.topicDefaults().replicationFactor()).isEqualTo(1);
        assertThat(config.tls().off()).isTrue();
        assertThat(config.addresses().advertised()).contains(NodeAddress.parse("127.0.0.1:9401"));
        assertThat(config.kafka().orElseThrow().listeners().get(0).advertised())
                .contains(NodeAddress.parse("127.0.0.1:9092"));
        assertThat(openPorts(config)).containsExactlyInAnyOrder(9092, 9400, 9401, 9480);
        assertThat(config.console().orElseThrow().access()).isEqualTo("status");
    }

    @ParameterizedTest
    @ValueSource(strings = {"server start", "await-advertise"})
    void withoutSettingsTheImageSaysInOneLineHowToChoose(String arguments) throws Exception {
        Process process = entrypoint(Map.of(), arguments).start();

        assertThat(process.errorReader(UTF_8).lines())
                .singleElement()
                .asString()
                .contains("-e RAFTLOG_SECURITY=off", "-e RAFTLOG_SECURITY_FILE=");
        assertThat(process.waitFor()).isEqualTo(78);
    }

    /** Each case is a variable, or the arguments of {@code server start}. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "RAFTLOG_CLUSTER_NODES",
                "RAFTLOG_NODE_ID",
                "RAFTLOG_SECURITY_FILE",
                "RAFTLOG_RAFT_TLS_CERTIFICATE",
                "--config node.properties",
                "--set cluster.nodes=1@rl1:9501",
                "--set node.id=2",
                "--set security.file=cluster.pem",
                "--set raft.tls.certificate=node.pem"
            })
    void theImageLeavesSecurityOnForAClusterAndForANodeWithKeys(String given) throws Exception {
        Map<String, String> environment = given.startsWith("--")
                ? throughEntrypoint(Map.of(), "server start " + given)
                : throughEntrypoint(Map.of(given, "any"), "server start");

        assertThat(environment).containsKey("RAFTLOG_DATA_DIR").doesNotContainKey("RAFTLOG_SECURITY");
    }

    @Test
    void aVariableOfTheUserOverridesTheImageEvenIfItIsEmpty() throws Exception {
        var given = Map.of(
                "RAFTLOG_KAFKA_ADVERTISED", "raftlog:9092", "RAFTLOG_CONSOLE_LISTEN", "", "RAFTLOG_SECURITY", "off");

        assertThat(throughEntrypoint(given, "server start")).containsAllEntriesOf(given);
    }

    @Test
    void theChartHasThisVersion() throws IOException {
        assertThat(Files.readAllLines(Chart.SOURCE.resolve("Chart.yaml")))
                .contains("version: " + Version.current(), "appVersion: " + Version.current());
    }

    /** The hook runs in pod 3. Each case has the outcomes of its probes of its own node and of pod 2, and the file of replicas. */
    @ParameterizedTest
    @CsvSource({
        "ready,   ready,   3,  ends",
        "crashes, ready,   3,  ends",
        "unready, refused, 3,  ends",
        "refused, refused, 3,  ends",
        "ready,   unready, 3,  waits",
        "ready,   refused, 3,  waits",
        "hangs,   refused, 3,  waits",
        "crashes, crashes, 3,  waits",
        "missing, missing, 3,  waits",
        "ready,   ready,   '', waits"
    })
    void onlyAnAnswerOfANodeEndsTheHookOfTheChart(String own, String other, String replicas, String expected)
            throws Exception {
        String stubs = """
                ready() { true; }
                unready() { echo 'wget: server returned error: HTTP/1.1 503 Service Unavailable' >&2; false; }
                refused() { echo "wget: can't connect to remote host (127.0.0.1): Connection refused" >&2; false; }
                hangs() { exec sleep 600; }
                crashes() { return 139; }
                wget() { case $* in *127.0.0.1*) %s ;; *-2.*) %s ;; esac; }
                # The first pause between two rounds ends the hook.
                sleep() { [ "$1" != 1 ] || { echo waits; exit; }; command sleep "$1"; }
                RAFTLOG_NODE_ID=3
                """.formatted(own, other);
        String hook = Files.readString(Chart.SOURCE.resolve("files/pre-stop.sh"));
        Path file = Files.writeString(folder.resolve("replicas"), replicas);

        assertThat(SystemTool.run("sh", "-c", stubs + hook + "echo ends", "hook", "raftlog", "svc", file.toString()))
                .endsWith(expected);
    }

    @Test
    void theContainersAreThreeSecuredNodesOfThisVersion() throws Exception {
        List<Container> containers = Container.ofCompose();
        assertThat(containers).hasSize(3);

        for (Container container : containers) {
            Map<String, String> environment = throughEntrypoint(container.environment(), "server start");
            NodeConfig config = NodeConfig.load(null, environment, Map.of());

            assertThat(container.image()).isEqualTo("raftlog:" + Version.current());
            assertThat(config.tls().files()).isPresent();
            assertThat(config.tls().off()).isFalse();
            assertThat(config.addresses().raftAdvertised().host()).isEqualTo(container.host());
            assertThat(config.foundingNodes())
                    .map(founder -> founder.address().host())
                    .isEqualTo(containers.stream().map(Container::host).toList());
            assertThat(openPorts(config)).containsAll(container.ports());
            // A node ignores a variable that resembles no key.
            assertThat(config.set().keySet())
                    .map(key -> "RAFTLOG_" + key.toUpperCase(Locale.ROOT).replace('.', '_'))
                    .containsExactlyInAnyOrderElementsOf(environment.keySet());
        }
    }

    /** The ports on which the node listens on every interface. */
    private static List<Integer> openPorts(NodeConfig config) {
        return Stream.of("listen", "kafka.listen", "console.listen", "http.listen", "raft.listen")
                .flatMap(key -> Pattern.compile("0\\.0\\.0\\.0:(\\d+)")
                        .matcher(String.valueOf(config.values().get(key)))
                        .results())
                .map(port -> Integer.valueOf(port.group(1)))
                .toList();
    }

    /** Returns the variables of raftlog with which the entry point would run the launcher. */
    private Map<String, String> throughEntrypoint(Map<String, String> environment, String arguments)
            throws IOException, InterruptedException {
        Process process = entrypoint(environment, arguments)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).isZero();
        return printed.lines()
                .filter(line -> line.startsWith("RAFTLOG_"))
                .map(line -> line.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    }

    private ProcessBuilder entrypoint(Map<String, String> environment, String arguments) throws IOException {
        String script = Repository.read(Container.ENTRYPOINT)
                .replace("exec /opt/raftlog/bin/raftlog \"$@\"", "exec env")
                .replace("/etc/raftlog", folder.toString());
        List<String> command = new ArrayList<>(List.of("sh", "-c", script, "raftlog"));
        command.addAll(List.of(arguments.split(" ")));
        var builder = new ProcessBuilder(command);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().putAll(environment);
        return builder;
    }
}
