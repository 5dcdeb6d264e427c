package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.error.RefusedException;
import io.raftlog.fault.hostile.Attack;
import io.raftlog.fault.hostile.Victim;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import io.raftlog.tools.cluster.NodeClassPath;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs every {@link Attack} against a node process with 384 MiB of heap, which exits if it runs out of memory. */
@LongRunning("a minute of attacks")
class HostileNodeTest {
    private static final long SEED = Long.getLong("raftlog.seed", System.nanoTime());
    private static final LocalCluster.Layout LAYOUT =
            LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(25_401);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path folder;

    private static LocalCluster cluster;
    private static @Nullable Victim victim;
    private static int clusters;

    @AfterAll
    static void stopNode() {
        if (victim != null) {
            try {
                victim.close();
            } finally {
                cluster.end();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void anotherClientIsServedDuringAndAfter(Attack attack) throws IOException {
        // The attacks share a node, unless one has broken it.
        Victim shared = victim == null ? start() : victim;
        victim = null;
        try {
            shared.endure(attack, new Random(SEED));

            assertThat(cluster.node(1).state()).isEqualTo(NodeState.RUNNING);
            assertThat(Files.readAllLines(cluster.node(1).logFile()))
                    .filteredOn(line -> line.matches("\\S+ ERROR .*"))
                    .isEmpty();
            victim = shared;
        } finally {
            if (victim == null) {
                cluster.end();
            }
        }
    }

    private static Victim start() {
        cluster = LocalCluster.create(folder.resolve("cluster-" + clusters++), LAYOUT);
        cluster.start();
        return Victim.of(cluster, 1, Victim.PARTITIONS);
    }

    @Test
    void connectionsDoNotUseUpTheOpenFiles() throws Exception {
        LocalCluster limited = LocalCluster.create(folder.resolve("few-files"), LAYOUT.withFirstPort(25_801));
        // The first start writes the node's configuration.
        limited.start();
        limited.stop();
        Path node = limited.node(1).data().resolveSibling("");
        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        "ulimit -n 400 && exec \"$@\" server start --config node.properties",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "@jvm.options",
                        "-cp",
                        NodeClassPath.ofThisBuild(),
                        NodeClassPath.MAIN_CLASS)
                .directory(node.toFile())
                .redirectErrorStream(true)
                .redirectOutput(node.resolve("limited.log").toFile())
                .start();
        try (Victim fewFiles = await().atMost(Duration.ofMinutes(2))
                .ignoreException(RefusedException.class)
                .until(() -> Victim.of(limited, 1, 1), connected -> true)) {
            for (Attack attack : List.of(Attack.IDLE_CONNECTIONS, Attack.STALLED_REQUESTS, Attack.IDLE_CONNECTIONS)) {
                fewFiles.endure(attack, new Random(SEED));
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
