package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that two histories with the same terms never pass as one, whatever the Raft logs have purged. They arise if a majority forgets
 * its entries and votes. Node 3 has the first history, and returns to two nodes with the second.
 *
 * <p>A history is a string of steps: {@code w} writes a record, {@code t} deletes all records, which purges their entries even if node 3
 * lacks them, {@code e} restarts the running nodes, which causes an election, and {@code s} stops node 3.
 */
@Slow("restarts three replicas several times for each case")
class DivergedReplicaTest {
    private static final int RETURNING = 3;
    private static final RaftLogPolicy PURGES_AT_ONCE = new RaftLogPolicy(1, Duration.ofMillis(20), 1 << 20);

    @TempDir
    Path directory;

    private ReplicaCluster cluster;
    private List<Integer> running = List.of(1, 2, 3);
    private long written;

    @BeforeEach
    void start() {
        cluster = ReplicaCluster.started(directory, PURGES_AT_ONCE);
    }

    @AfterEach
    void stop() {
        cluster.close();
        assertThat(cluster.halts()).isEmpty();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "its log ends just before the leader's,            www,      wwwwse",
        "its checkpoint is the leader's first entry,       wwww,     swwwt",
        "its checkpoint is beyond the leader's purged log, wwwwwwww, swwwt",
        "the same with a leader of a higher term,          wwwwwwww, sewwwt",
        "it has purged all entries that the leader has,    wwwwwwww, sww",
    })
    void aReplicaWithAnotherHistoryIsNoticed(String situation, String first, String second) throws Exception {
        run(first, "lost");
        cluster.stopAll();
        for (int node = 1; node <= 3; node++) {
            Files.move(cluster.nodeDirectory(node), directory.resolve("first-" + node));
        }
        written = 0;
        cluster.startAll();
        run(second, "kept");
        Files.move(cluster.nodeDirectory(RETURNING), directory.resolve("second-" + RETURNING));
        Files.move(directory.resolve("first-" + RETURNING), cluster.nodeDirectory(RETURNING));

        cluster.start(RETURNING);

        // After a split vote node 3 has the higher term and may lead. Then the others notice.
        await().until(() -> !cluster.diverged().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"wwwst", "wwwste", "wwweese", "wwwswte"})
    void aReplicaWithTheSameHistoryCatchesUp(String history) throws Exception {
        run(history, "kept");

        cluster.start(RETURNING);

        cluster.append(Batches.of("last"));
        cluster.awaitAllAt(written + 1);
        assertThat(cluster.diverged()).isEmpty();
    }

    private void run(String history, String value) throws Exception {
        for (int i = 0; i < history.length(); i++) {
            char step = history.charAt(i);
            switch (step) {
                case 'w' -> {
                    assertThat(cluster.append(Batches.of(value))).isInstanceOf(AppendResult.Appended.class);
                    cluster.awaitAllAt(++written);
                    if (running.contains(RETURNING)) {
                        awaitPurgedBelow(written - 1);
                    }
                }
                case 't' -> {
                    cluster.replica(cluster.awaitLeader())
                            .advanceLogStart(written)
                            .get();
                    awaitPurgedBelow(written);
                }
                case 'e' -> {
                    cluster.stopAll();
                    running.forEach(cluster::start);
                    cluster.awaitLeader();
                }
                case 's' -> {
                    cluster.stop(RETURNING);
                    running = List.of(1, 2);
                }
                default -> throw new IllegalArgumentException("unknown step " + step);
            }
        }
    }

    private void awaitPurgedBelow(long offset) {
        await().until(() ->
                running.stream().allMatch(node -> cluster.replica(node).firstReplicatedOffset() >= offset));
    }
}
