package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NodeChange;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests failing starts of real nodes. The test is in this module because a node runs the {@code raftlog} command. */
class NodeStartTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final LocalCluster.Layout LAYOUT =
            LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster());

    @TempDir
    private Path folder;

    private final int contestedPort = TestPorts.nextCluster();
    private final CyclicBarrier bothCreated = new CyclicBarrier(2);

    @Test
    void aStartupErrorIsPartOfTheMessage() {
        LocalCluster cluster = LocalCluster.create(
                folder.resolve("local"), LAYOUT.withNodes(1).withConfig(Map.of("segment.bytes", "many")));

        assertThatThrownBy(cluster::start)
                .isInstanceOf(LocalClusterException.class)
                .hasMessageStartingWith("node 1 exited before it was ready: RL-")
                .hasMessageContaining("segment.bytes");
    }

    @Test
    void destroyFailsAConcurrentStartAndLeavesNoProcess() throws Exception {
        Path root = folder.resolve("local");
        LocalCluster cluster = LocalCluster.create(root, LAYOUT);
        CompletableFuture<Void> start = CompletableFuture.runAsync(cluster::start);
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(1))
                .until(() ->
                        cluster.nodes().stream().anyMatch(node -> node.pid().isPresent()));

        cluster.destroy();

        assertThatThrownBy(() -> start.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(LocalClusterException.class);
        assertThat(ProcessHandle.allProcesses().filter(process -> isIn(root, process)))
                .isEmpty();
        assertThat(root).doesNotExist();
    }

    @Slow("starts a node and waits for a timeout")
    @Test
    void aNodeOfAnotherClusterDoesNotCountAsReady() {
        LocalCluster others = LocalCluster.create(
                folder.resolve("others"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()));
        try {
            others.start();
            ClusterDirectory directory = new ClusterDirectory(others.root());
            List<ClusterState.Member> nodes = directory.read().orElseThrow().nodes();
            List<LocalCluster.NodeReady> ready = new ArrayList<>();

            new ReadinessWaiter(directory, others.clientConfig(), nodes).await(Duration.ofMinutes(1), ready::add);
            assertThat(ready).hasSize(1);

            assertThatThrownBy(() -> new ReadinessWaiter(
                                    directory, others.clientConfig().withClusterId("local-ours"), nodes)
                            .await(Duration.ofSeconds(2), ready::add))
                    .isInstanceOfSatisfying(
                            LocalClusterException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.TIMED_OUT));
            assertThat(ready).hasSize(1);
        } finally {
            others.destroy();
        }
    }

    @LongRunning("starts a cluster twice")
    @Test
    void aRemovedNodeDoesNotKeepTheOthersFromStarting() {
        LocalCluster cluster = LocalCluster.create(folder.resolve("local"), LAYOUT);
        try {
            cluster.start();
            try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
                client.admin()
                        .placement()
                        .changeNode(3, NodeChange.REMOVE, ChangeMode.APPLY)
                        .join();
            }
            await().atMost(TIMEOUT).until(() -> cluster.node(3).state() == LocalCluster.NodeState.STOPPED);
            cluster.stop();

            assertThat(cluster.start(TIMEOUT, ready -> {})).containsExactly(3);

            assertThatThrownBy(() -> cluster.startNode(3, TIMEOUT, ready -> {}))
                    .hasMessage("node 3 was removed from the cluster");
            assertThat(cluster.nodes())
                    .filteredOn(node -> node.state() == LocalCluster.NodeState.RUNNING)
                    .hasSize(2);
        } finally {
            cluster.destroy();
        }
    }

    @LongRunning("starts a cluster twice")
    @Test
    void aClusterWhosePortsWereTakenStartsOnOthers() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(2);
        List<LocalCluster> clusters = new ArrayList<>();
        try {
            Future<LocalCluster> one = threads.submit(starting("one", TestPorts.nextCluster()));
            Future<LocalCluster> other = threads.submit(starting("other", TestPorts.nextCluster()));
            clusters.add(one.get(5, TimeUnit.MINUTES));
            clusters.add(other.get(5, TimeUnit.MINUTES));

            assertThat(clusters).allMatch(LocalCluster::isRunning);
            assertThat(clusters).extracting(LocalCluster::bootstrapServers).doesNotHaveDuplicates();
        } finally {
            threads.shutdownNow();
            clusters.forEach(LocalCluster::destroy);
        }
    }

    private static boolean isIn(Path root, ProcessHandle process) {
        return process.info()
                .commandLine()
                .filter(line -> line.contains(root.toString()))
                .isPresent();
    }

    /**
     * Returns a task that starts a cluster. The first attempt uses the contested ports, so that two such tasks
     * conflict.
     */
    private Callable<LocalCluster> starting(String name, int retryPort) {
        var attempts = new AtomicInteger();
        return () -> AnyPorts.start(
                () -> attempts.incrementAndGet() == 1 ? contestedPort : retryPort,
                firstPort -> start(folder.resolve(name + firstPort), firstPort));
    }

    private LocalCluster start(Path root, int firstPort) {
        LocalCluster cluster = LocalCluster.create(
                root, LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(firstPort));
        try {
            if (firstPort == contestedPort) {
                bothCreated.await(1, TimeUnit.MINUTES);
            }
            cluster.start(TIMEOUT, ready -> {});
            return cluster;
        } catch (LocalClusterException e) {
            cluster.destroy();
            throw e;
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
