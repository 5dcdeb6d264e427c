package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.CompactionPolicy;
import io.raftlog.log.LogPolicy;
import io.raftlog.log.TieringPolicy;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Truncates committed records for a mirror, on three real replicas. */
@Slow("restarts and seeds of replicas")
class TruncatedPartitionTest {
    private static final RaftLogPolicy PURGING = new RaftLogPolicy(16 << 10, Duration.ofMillis(200), 64 << 10);

    @TempDir
    Path directory;

    @SuppressWarnings("NullAway.Init") // Each test starts its own.
    private ReplicaCluster cluster;

    @AfterEach
    void stop() {
        cluster.close();
        assertThat(cluster.halts()).isEmpty();
        assertThat(cluster.quarantined()).isEmpty();
    }

    @Test
    void allReplicasContinueAtTheOffsetInANewEpochAndAfterARestart() throws Exception {
        cluster = ReplicaCluster.started(directory);
        append("a", "b", "c", "d");
        int epoch = leader().leadingEpoch();

        assertThat(leader().truncate(2, 3).get())
                .as("records that the caller has not seen")
                .isInstanceOf(AppendResult.Refused.class);
        truncate(2, 4);
        append("x");

        assertThat(leader().endOf(epoch, leader().leadingEpoch())).contains(new EpochEnd(epoch, 2));
        awaitEverywhere("0=a", "1=b", "2=x");
        cluster.stopAll();
        cluster.startAll();
        append("y");
        awaitEverywhere("0=a", "1=b", "2=x", "3=y");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplicaThatWasDownLosesItsTailToo(boolean lacksRecords) throws Exception {
        cluster = ReplicaCluster.started(directory, lacksRecords ? PURGING : RaftLogPolicy.DEFAULT);
        append("a", "b", "c", "d");
        cluster.awaitAllAt(4);
        int absent = cluster.followerOf(cluster.awaitLeader());
        cluster.stop(absent);
        if (lacksRecords) {
            append("e");
        }

        truncate(1, lacksRecords ? 5 : 4);
        append("x");
        if (lacksRecords) {
            // The leader must read the entries from its files, which no longer have them.
            cluster.stopAll();
            cluster.startAll();
        } else {
            cluster.start(absent);
        }

        append("y");
        awaitEverywhere("0=a", "1=x", "2=y");
    }

    @Test
    void aLogWhoseStartHasPassedTheOffsetBeginsAgainAtZero() throws Exception {
        cluster = ReplicaCluster.started(directory, PURGING);
        cluster.append(Batches.of("a", "b", "c"));
        cluster.append(Batches.of("d", "e"));
        assertThat(leader().truncationPoint(4)).isEqualTo(3);
        assertThat(leader().truncate(4, 5).get()).as("inside a batch").isInstanceOf(AppendResult.Refused.class);
        leader().advanceLogStart(4).get();
        assertThat(leader().truncationPoint(4)).isZero();

        truncate(0, 5);
        append("x");

        awaitEverywhere("0=x");
    }

    @Test
    void anAbortedTransactionIsNotSplitFromItsMarkerAndAnOpenOneIsNotTruncated() throws Exception {
        cluster = ReplicaCluster.started(directory);
        append("a");
        leader().append(Batches.transactional(7, 0, "aborted"), 1, "").get();
        append("b");
        assertThat(leader().truncate(2, 3).get()).isInstanceOf(AppendResult.Refused.class);
        leader().end(new TransactionEnd(7, (short) 0, 1, false, 0, "")).get();
        append("c");

        assertThat(LongStream.rangeClosed(0, 5).map(leader()::truncationPoint)).containsExactly(0L, 1L, 1L, 1L, 4L, 5L);
    }

    @Test
    void aMirrorIsCompactedOnlyUpToItsLimit() throws Exception {
        cluster = ReplicaCluster.started(directory, PURGING);
        var compaction = Optional.of(new CompactionPolicy(0, 0, Long.MAX_VALUE, 0));
        LogMaintainer maintainer = leader().maintainer();
        maintainer.setPolicy(
                new LogPolicy(1, Long.MAX_VALUE, Optional.empty(), compaction, /* mirror= */ true, TieringPolicy.OFF));
        append("a", "b", "c", "d");
        leader().limitCompaction(2).get();
        await().until(() -> leader().firstReplicatedOffset() == 4);

        assertThat(maintainer.compactionWork(Long.MAX_VALUE / 2))
                .map(CompactionPolicy.Work::endOffset)
                .contains(2L);
        maintainer.setPolicy(new LogPolicy(1, Long.MAX_VALUE, Optional.empty(), compaction));
        assertThat(maintainer.compactionWork(Long.MAX_VALUE / 2))
                .map(CompactionPolicy.Work::endOffset)
                .as("after a promotion")
                .contains(3L);
    }

    private PartitionReplica leader() {
        return cluster.replica(cluster.awaitLeader());
    }

    private void append(String... values) throws Exception {
        for (String value : values) {
            assertThat(cluster.append(Batches.of(value))).isInstanceOf(AppendResult.Appended.class);
        }
    }

    private void truncate(long offset, long endOffset) throws Exception {
        PartitionReplica leader = leader();
        leader.truncate(offset, endOffset).get();
        await().until(() -> !leader.status().orElseThrow().leader());
        cluster.startElection();
    }

    private void awaitEverywhere(String... records) throws IOException {
        for (int node = 1; node <= 3; node++) {
            PartitionReplica replica = cluster.replica(node);
            await().untilAsserted(() -> assertThat(replica.fetchAsFollower(0, 1 << 20, Isolation.READ_COMMITTED))
                    .isInstanceOfSatisfying(
                            FetchResult.Fetched.class,
                            fetched ->
                                    assertThat(Batches.read(fetched.batches())).containsExactly(records)));
            assertThat(cluster.scrub(node)).isEmpty();
        }
    }
}
