package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two that start clusters at one moment. */
class AnyPortsTest {
    private static final int SAME = 21_200;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    private final CyclicBarrier bothCreated = new CyclicBarrier(2);

    @Slow("starts two clusters at one moment")
    @Test
    void aClusterWhosePortsWereTakenStartsOnOthers() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(2);
        List<LocalCluster> clusters = new ArrayList<>();
        try {
            Future<LocalCluster> one = threads.submit(starting("one", 21_300));
            Future<LocalCluster> other = threads.submit(starting("other", 21_400));
            clusters.add(one.get(5, TimeUnit.MINUTES));
            clusters.add(other.get(5, TimeUnit.MINUTES));

            assertThat(clusters).allMatch(LocalCluster::isRunning);
            assertThat(clusters).extracting(LocalCluster::bootstrapServers).doesNotHaveDuplicates();
        } finally {
            threads.shutdownNow();
            clusters.forEach(LocalCluster::destroy);
        }
    }

    @Test
    void whatIsNotAboutPortsIsToldAtOnce() {
        var attempts = new AtomicInteger();

        assertThatThrownBy(() -> AnyPorts.start(firstPort -> {
                    attempts.incrementAndGet();
                    throw new LocalClusterException(ErrorCode.TIMED_OUT, "node 1 was not ready");
                }))
                .hasMessage("node 1 was not ready");

        assertThat(attempts).hasValue(1);
    }

    @Test
    void thePortsOfThreeAttemptsAreEnough() {
        var attempts = new AtomicInteger();

        assertThatThrownBy(() -> AnyPorts.start(firstPort -> {
                    attempts.incrementAndGet();
                    throw new LocalClusterException(
                            ErrorCode.NOT_READY, "node 1 ended", "RL-4004 cannot listen on " + firstPort);
                }))
                .hasMessage("node 1 ended");

        assertThat(attempts).hasValue(3);
    }

    /** Both first look at the same ports, and find them free. */
    private Callable<LocalCluster> starting(String name, int otherwise) {
        var attempts = new AtomicInteger();
        return () -> AnyPorts.start(
                () -> attempts.incrementAndGet() == 1 ? SAME : otherwise,
                firstPort -> start(folder.resolve(name + firstPort), firstPort));
    }

    private LocalCluster start(Path root, int firstPort) {
        LocalCluster cluster = LocalCluster.create(
                root, LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(firstPort));
        try {
            if (firstPort == SAME) {
                bothCreated.await(1, TimeUnit.MINUTES);
            }
            cluster.start(PATIENCE, ready -> {});
            return cluster;
        } catch (LocalClusterException e) {
            cluster.destroy();
            throw e;
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
