package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code raftlog debug bundle} with a node that runs, hangs, is down, and is misconfigured. */
@Slow("starts a node, and waits for the timeouts of a paused one")
@EnabledOnOs(OS.LINUX)
class DebugBundleTest {
    @TempDir
    private Path folder;

    @Test
    void aBundleHasWhatIsAvailableAndListsTheRest() throws IOException {
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("c"), LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()));
        try {
            cluster.start();
            Map<String, String> local = Map.of("RAFTLOG_DATA", "c");
            assertThat(TestStdio.create(folder, local, "").run("topic", "create", "orders", "-p", "1"))
                    .isZero();
            assertThat(TestStdio.create(folder, local, "hunter2\n").run("produce", "orders"))
                    .isZero();
            Path configuration = folder.resolve("c/node-1/node.properties");
            Files.writeString(configuration, "# hunter2\n", StandardOpenOption.APPEND);

            Map<String, String> running = bundle("--data", "c");
            assertThat(running.get("missing.txt")).isEmpty();
            assertThat(running.get("cluster/nodes.json")).contains(cluster.clusterId());
            assertThat(running.get("cluster/topics.json")).contains("orders");
            assertThat(running.get("cluster/visibility.txt")).contains("may describe everything");
            assertThat(running.get("node-1/logs/node.log")).contains("starting node 1");
            assertThat(running.get("node-1/node.properties")).contains("node.id=1");
            assertThat(running.get("node-1/metrics.txt")).contains("raftlog_node_ready");
            assertThat(running.get("node-1/threads.txt")).contains("Full thread dump", "io.raftlog");

            // On a server, the command must find the node from its configuration file alone, and the log directory from
            // the node's open files.
            Path copy = Files.copy(configuration, folder.resolve("server.properties"));
            Map<String, String> server = bundle("--config", copy.toString());
            assertThat(server.get("missing.txt")).isEmpty();
            assertThat(server).containsKeys("node/logs/node.log", "node/threads.txt", "cluster/nodes.json");

            cluster.pause(1);
            Map<String, String> hung = bundle("--data", "c", "--timeout", "3s");
            assertThat(hung.get("missing.txt")).contains("cluster/health.json", "metrics.txt", "threads.txt");
            assertThat(hung.get("node-1/process.txt")).contains("T (stopped)");

            cluster.kill(1);
            Map<String, String> down = bundle("--data", "c");
            assertThat(down.get("missing.txt")).contains("cluster/health.json", "threads.txt: the node is not running");
            assertThat(down).containsKey("node-1/files.txt");
            assertThat(down.get("node-1/logs/node.log"))
                    .as("one line for the start of the group coordinator, and none from Kafka's library")
                    .contains("this node coordinates consumer groups")
                    .doesNotContainPattern("INFO +\\[.*] o\\.a\\.k\\.");

            Files.writeString(configuration, "ssl.password=hunter2\n", StandardOpenOption.APPEND);
            Map<String, String> broken = bundle("--config", configuration.toString());
            assertThat(broken.get("missing.txt")).contains("unknown configuration key ssl.password");
            assertThat(broken).containsKeys("node/logs/node.log", "node/node.properties");
        } finally {
            cluster.destroy();
        }
    }

    /** Returns the entries of a new bundle, after checking that it is private and has no secret and no record. */
    private Map<String, String> bundle(String... options) throws IOException {
        Path file = folder.resolve("bundle.zip");
        Files.deleteIfExists(file);
        TestStdio run = TestStdio.create(folder, Map.of(), "");
        String[] arguments = Stream.concat(Stream.of("debug", "bundle", "--to", "bundle.zip"), Stream.of(options))
                .toArray(String[]::new);
        assertThat(run.run(arguments)).as(run.stderr()).isZero();

        Map<String, String> entries = new TreeMap<>();
        try (var zip = new ZipInputStream(Files.newInputStream(file))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                entries.put(entry.getName(), new String(zip.readAllBytes(), UTF_8));
            }
        }
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(entries).allSatisfy((name, text) -> assertThat(text).as(name).doesNotContain("hunter2"));
        return entries;
    }
}
