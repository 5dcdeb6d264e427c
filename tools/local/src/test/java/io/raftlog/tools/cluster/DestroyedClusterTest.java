package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tier.TestPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests destroying a cluster while another operation is in progress, as happens on Ctrl-C. */
class DestroyedClusterTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    @TempDir
    private Path temp;

    @Test
    void destroyKillsTheNodesOfAConcurrentChangeAndWaitsForIt() throws Exception {
        Path root = temp.resolve("local");
        LocalCluster cluster = create(root, 1);
        ClusterDirectory directory = new ClusterDirectory(root);
        Process node = new ProcessBuilder("sleep", "600").start();
        try {
            ClusterState state = directory.read().orElseThrow();
            directory.write(state.with(state.nodes().get(0).withProcess(ProcessIdentity.of(node.pid()))));

            CompletableFuture<Void> destroyed;
            try (ClusterDirectory.Lock held = directory.lock()) {
                destroyed = CompletableFuture.runAsync(cluster::destroy);
                assertThat(node.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isTrue();
            }
            destroyed.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);

            assertThat(root).doesNotExist();
        } finally {
            node.destroyForcibly();
        }
    }

    @Test
    void aClusterCannotStartAfterItsShutdown() {
        Path root = temp.resolve("local");
        LocalCluster cluster = create(root, 1);
        cluster.end();

        assertThatThrownBy(cluster::start).hasMessageContaining("is shut down");
        cluster.destroy();
        assertThatThrownBy(cluster::start).isInstanceOf(LocalClusterException.class);

        assertThat(root).doesNotExist();
    }

    private static LocalCluster create(Path root, int nodes) {
        return LocalCluster.create(
                root, LocalCluster.Layout.DEFAULT.withNodes(nodes).withFirstPort(TestPorts.nextCluster()));
    }
}
