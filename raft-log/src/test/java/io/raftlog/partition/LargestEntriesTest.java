package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.Sequences;
import io.raftlog.tier.Slow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests maximum-size entries on three real Raft servers. One follower is down while they are written, so it must catch
 * up from the leader's disk rather than its cache.
 */
@Slow("replicates entries of 16 MiB")
class LargestEntriesTest {
    private static final int MAX_BATCH_BYTES = RecordBatch.MAX_BYTES;
    private static final int MAX_ENTRY_BYTES = RecordBatch.DEFAULT_MAX_BYTES;
    private static final long PRODUCER = 7;
    private static final int BATCHES = 8;

    @TempDir
    Path directory;

    private ReplicaCluster cluster;
    private int lagging;
    private long producers;

    @BeforeEach
    void start() throws Exception {
        cluster = ReplicaCluster.started(directory);
        cluster.append(Batches.of("before"));
        lagging = cluster.followerOf(cluster.awaitLeader());
        cluster.stop(lagging);
    }

    @AfterEach
    void stop() {
        cluster.close();
        assertThat(cluster.halts()).isEmpty();
        assertThat(cluster.quarantined()).isEmpty();
    }

    @Test
    void entriesOfTheLargestSizeReachAFollowerThatWasDown() throws Exception {
        assertThat(entriesOf(List.of(Batches.ofSize(MAX_BATCH_BYTES, PRODUCER, 0))))
                .isEqualTo(1);

        assertThat(entriesOf(batches(BATCHES, MAX_ENTRY_BYTES))).isEqualTo(1);
        assertThat(entriesOf(batches(BATCHES, MAX_ENTRY_BYTES + 1))).isEqualTo(2);

        int maxBatches = PartitionLogCommandCodec.MAX_BATCHES;
        assertThat(entriesOf(batches(maxBatches, MAX_ENTRY_BYTES))).isEqualTo(1);
        assertThat(entriesOf(batches(maxBatches + 1, MAX_ENTRY_BYTES))).isEqualTo(2);

        assertFollowerCatchesUp(2 + 2 * BATCHES + 2 * maxBatches + 1);
    }

    /** Restoring a partition from a backup creates such empty batches in place of deleted records. */
    @Test
    void batchesThatSpanAWholeSegmentsOffsetsReachAFollowerThatWasDown() throws Exception {
        List<ByteBuffer> gaps = new ArrayList<>();
        int sequence = 0;
        for (int i = 0; i < 3; i++) {
            gaps.add(RecordBatch.of(EmptyBatch.spanning(0, Integer.MAX_VALUE, 0))
                    .writtenBy(PRODUCER, (short) 0, sequence));
            sequence = Sequences.plus(sequence, Integer.MAX_VALUE);
        }

        assertThat(entriesOf(gaps)).isEqualTo(3);

        assertFollowerCatchesUp(1 + 3L * Integer.MAX_VALUE);
    }

    @Test
    void aBatchOneByteTooLargeIsRefusedAndLeavesNoState() throws Exception {
        long entries = entries();
        var results = append(List.of(
                Batches.ofSize(100, PRODUCER, 0),
                Batches.ofSize(MAX_BATCH_BYTES + 1, PRODUCER, 1),
                Batches.ofSize(100, PRODUCER + 1, 0)));

        assertThat(results.get(0)).isEqualTo(appended(1));
        assertThat(results.get(1)).isInstanceOfSatisfying(AppendResult.Refused.class, refused -> {
            Refusal refusal = refused.refusal();
            assertThat(refusal.code()).isEqualTo(ErrorCode.RECORD_TOO_LARGE);
            assertThat(refusal.message()).contains("" + (MAX_BATCH_BYTES + 1), "" + MAX_BATCH_BYTES);
            assertThat(refusal.hint()).contains("smaller");
        });
        assertThat(results.get(2)).isEqualTo(appended(2));
        assertThat(entries() - entries).as("entries").isEqualTo(1);
        // Sequence 1 is still expected next, because the refused batch did not change the producer's state.
        assertThat(append(List.of(Batches.ofSize(MAX_BATCH_BYTES, PRODUCER, 1))))
                .containsExactly(appended(3));
        assertFollowerCatchesUp(4);
    }

    private void assertFollowerCatchesUp(long records) throws Exception {
        List<Integer> others =
                List.of(1, 2, 3).stream().filter(n -> n != lagging).toList();
        others.forEach(cluster::stop);
        others.forEach(cluster::start);
        cluster.awaitLeader();

        cluster.start(lagging);

        cluster.awaitAllAt(records);
        assertThat(cluster.append(Batches.of("after"))).isEqualTo(appended(records));
        cluster.awaitAllAt(records + 1);
    }

    private long entries() {
        var machine =
                (PartitionStateMachine) cluster.replica(cluster.awaitLeader()).machine();
        return machine.group().status().commitIndex();
    }

    /** Appends the batches, and returns the number of Raft entries that they took. */
    private long entriesOf(List<ByteBuffer> batches) throws Exception {
        long before = entries();
        assertThat(append(batches)).hasSize(batches.size()).allMatch(AppendResult.Appended.class::isInstance);
        return entries() - before;
    }

    /** Returns {@code count} batches of a new producer, with a total size of {@code bytes}. */
    private List<ByteBuffer> batches(int count, int bytes) {
        producers++;
        List<ByteBuffer> batches = new ArrayList<>();
        for (int i = 0; i < count - 1; i++) {
            batches.add(Batches.ofSize(bytes / count, PRODUCER + producers, i));
        }
        batches.add(Batches.ofSize(bytes - (count - 1) * (bytes / count), PRODUCER + producers, count - 1));
        return batches;
    }

    private List<AppendResult> append(List<ByteBuffer> batches) throws Exception {
        List<AppendResult> results = new ArrayList<>();
        for (CompletableFuture<AppendResult> future :
                cluster.replica(cluster.awaitLeader()).append(batches, "")) {
            results.add(future.get(ReplicaCluster.DEADLINE.toSeconds(), TimeUnit.SECONDS));
        }
        return results;
    }

    private static AppendResult appended(long offset) {
        return new AppendResult.Appended(offset, false, 0);
    }
}
