package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.CompactionPolicy;
import io.raftlog.log.LogPolicy;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests purging of the Raft log after checkpoints, on three real replicas. */
@Slow("writes until Raft logs are purged")
class PurgedRaftLogTest {
    private static final int CHECKPOINT_BYTES = 16 << 10;
    private static final int LAG = 64 << 10;
    /** The size limit of the saved Raft log when no member lags. It allows for entries that wait for their checkpoint. */
    private static final int WITHOUT_LAG = 6 * CHECKPOINT_BYTES;

    private static final int HEADER_BYTES_PER_BATCH = 34;
    private static final int MAX_BATCHES_PER_ENTRY = 250;

    private static final RaftLogPolicy POLICY = new RaftLogPolicy(CHECKPOINT_BYTES, Duration.ofMillis(200), LAG);

    @TempDir
    Path directory;

    private ReplicaCluster cluster;
    private int appended;

    @BeforeEach
    void start() {
        cluster = ReplicaCluster.started(directory, POLICY);
    }

    @AfterEach
    void stop() {
        cluster.close();
        assertThat(cluster.halts()).isEmpty();
    }

    @Test
    void theRaftLogStaysSmallHoweverMuchIsWritten() throws Exception {
        for (int round = 0; round < 8; round++) {
            appendMany(4_000);
            await().until(() -> IntStream.rangeClosed(1, 3).allMatch(node -> raftLogBytes(node) <= WITHOUT_LAG));
        }

        assertThat(appended * HEADER_BYTES_PER_BATCH).isGreaterThan(10 * WITHOUT_LAG);
        for (int node = 1; node <= 3; node++) {
            assertThat(firstReplicatedOffset(node)).isGreaterThan(appended / 2);
        }
    }

    @Test
    void aDeadReplicaKeepsNoMoreOfTheRaftLogThanItsAllowance() throws Exception {
        int dead = cluster.followerOf(cluster.awaitLeader());
        List<Integer> others = Stream.of(1, 2, 3).filter(node -> node != dead).toList();
        appendMany(1);
        cluster.awaitAllAt(appended);
        cluster.stop(dead);

        appendMany(12_000);

        assertThat(appended * HEADER_BYTES_PER_BATCH).isGreaterThan(5 * LAG);
        await().until(() -> others.stream().allMatch(node -> raftLogBytes(node) <= LAG + WITHOUT_LAG));
    }

    @Test
    void aReplicaThatLagsLessThanTheAllowanceCatchesUpFromTheRaftLog() throws Exception {
        int lagging = cluster.followerOf(cluster.awaitLeader());
        appendMany(3_000);
        cluster.awaitAllAt(appended);
        cluster.stop(lagging);
        appendMany(1_000);
        awaitCheckpoints(lagging % 3 + 1, (lagging + 1) % 3 + 1);

        cluster.start(lagging);

        cluster.awaitAllAt(appended);
    }

    @Test
    void aLaggingReplicaIsNotSentDamagedData() throws Exception {
        int lagging = cluster.followerOf(cluster.awaitLeader());
        appendMany(1);
        cluster.awaitAllAt(appended);
        cluster.stop(lagging);
        appendMany(500);
        for (int node : List.of(lagging % 3 + 1, (lagging + 1) % 3 + 1)) {
            // Restart the node, so that it must read the lagging follower's entries from disk, not from memory.
            cluster.stop(node);
        }
        for (int node : List.of(lagging % 3 + 1, (lagging + 1) % 3 + 1)) {
            cluster.start(node);
        }
        int leader = cluster.awaitLeader();
        flipLastBit(cluster.logDirectory(leader).resolve("00000000000000000000.log"));

        cluster.start(lagging);

        await().until(() -> cluster.replica(leader).repair().inspection().hasSuspects());
        assertThat(cluster.replica(lagging).status().orElseThrow().highWatermark())
                .isLessThan(appended);
        cluster.stop(leader);
        cluster.awaitLeader();
        await().until(() -> cluster.replica(lagging).status().orElseThrow().highWatermark() == appended);
        assertThat(cluster.scrub(lagging)).isEmpty();
    }

    private static void flipLastBit(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1] ^= 1;
        Files.write(file, bytes, StandardOpenOption.WRITE);
    }

    @Test
    void aRestartWithAPurgedRaftLogKeepsEveryRecordAndSequence() throws Exception {
        ByteBuffer retried = Batches.of(7, 0, "first");
        cluster.append(retried);
        appended = 1;
        appendMany(5_000);
        cluster.append(Batches.of(7, 1, "second"));
        appended++;
        awaitPurged();

        cluster.stopAll();
        cluster.startAll();

        assertThat(cluster.append(retried)).isEqualTo(new AppendResult.Appended(0, true, 0));
        assertThat(cluster.append(Batches.of(7, 2, "third"))).isEqualTo(new AppendResult.Appended(appended, false, 0));
        appended++;
        cluster.awaitAllAt(appended);
        PartitionReplica leader = cluster.replica(cluster.awaitLeader());
        var first = (FetchResult.Fetched) leader.fetch(0, 1);
        assertThat(Batches.read(first.batches())).containsExactly("0=first");
    }

    @Test
    void afterACleanStopNoCommandIsAppliedAgain() throws Exception {
        appendMany(500);
        cluster.awaitAllAt(appended);
        cluster.stopAll();

        cluster.start(1);

        // Without a majority the replica learns of no commit, so its high watermark must come from its checkpoint.
        assertThat(cluster.replica(1).status().orElseThrow().highWatermark()).isEqualTo(appended);
    }

    @Test
    void entriesInTheRaftLogHaveTheirDataOnDisk() throws Exception {
        appendMany(5_000);
        awaitPurged();
        int leader = cluster.awaitLeader();
        long first = firstReplicatedOffset(leader);

        var fetched = (FetchResult.Fetched) cluster.replica(leader).fetch(first, 1);

        assertThat(Batches.read(fetched.batches())).first().asString().startsWith(first + "=");
    }

    /**
     * The Raft log must be purged even if it has only a few entries, because those entries may keep large segments from
     * being deleted.
     */
    @Test
    void segmentsBelowTheLogStartAreDeletedEverywhereInAnIdleTopic() throws Exception {
        appendMany(10);
        cluster.awaitAllAt(appended);

        cluster.replica(cluster.awaitLeader()).advanceLogStart(appended).get();

        awaitNothingLeftOn(1, 2, 3);
    }

    @Test
    void aRestartDeletesWhatWasLeftBelowTheLogStart() throws Exception {
        appendMany(10);
        cluster.awaitAllAt(appended);
        cluster.replica(cluster.awaitLeader()).advanceLogStart(appended).get();

        cluster.stopAll();
        cluster.startAll();

        cluster.awaitLeader();
        awaitNothingLeftOn(1, 2, 3);
    }

    @Test
    void aDeadReplicaKeepsNoDataBelowTheLogStartAndIsSeededWhenItReturns() throws Exception {
        int dead = cluster.followerOf(cluster.awaitLeader());
        appendMany(10);
        cluster.awaitAllAt(appended);
        cluster.stop(dead);
        appendMany(10);
        cluster.replica(cluster.awaitLeader()).advanceLogStart(appended).get();

        awaitNothingLeftOn(dead % 3 + 1, (dead + 1) % 3 + 1);
        appendMany(1);
        cluster.start(dead);

        cluster.awaitAllAt(appended);
        awaitNothingLeftBelowStartOn(dead);
    }

    @Test
    void fewEntriesWithMuchDataArePurgedToo() throws Exception {
        PartitionReplica leader = cluster.replica(cluster.awaitLeader());
        for (int i = 0; i < 4; i++) {
            assertThat(leader.append(Batches.of("x".repeat(512 << 10))).get())
                    .isInstanceOf(AppendResult.Appended.class);
        }

        await().until(() -> IntStream.rangeClosed(1, 3).allMatch(node -> firstReplicatedOffset(node) >= 2));
    }

    @Test
    void anIdleTopicIsCompactedOnEveryReplicaWhenRequested() throws Exception {
        var compaction = new CompactionPolicy(0, 0, Long.MAX_VALUE, 0.5);
        for (int node = 1; node <= 3; node++) {
            cluster.replica(node)
                    .maintainer()
                    .setPolicy(new LogPolicy(1 << 20, Long.MAX_VALUE, Optional.empty(), Optional.of(compaction)));
        }
        appendMany(10);
        cluster.awaitAllAt(appended);
        for (int node = 1; node <= 3; node++) {
            cluster.replica(node).maintainer().compactWithoutDelay();
        }

        for (int node = 1; node <= 3; node++) {
            LogMaintainer maintainer = cluster.replica(node).maintainer();
            await().until(() -> !releaseAll().contains(true));
            assertThat(maintainer.compactionWork(0).orElseThrow().endOffset()).isEqualTo(appended);
        }
    }

    private List<Boolean> releaseAll() throws IOException {
        var waiting = new ArrayList<Boolean>();
        for (int node = 1; node <= 3; node++) {
            waiting.add(cluster.replica(node).maintainer().releaseForCompaction(0));
        }
        return waiting;
    }

    private void awaitNothingLeftOn(int... nodes) {
        for (int node : nodes) {
            awaitNothingLeftBelowStartOn(node);
            assertThat(cluster.replica(node).status().orElseThrow().sizeBytes()).isZero();
        }
    }

    private void awaitNothingLeftBelowStartOn(int node) {
        await().until(() -> {
            PartitionReplica replica = cluster.replica(node);
            replica.maintainer().deleteBelowStart();
            return replica.status().orElseThrow().logStartOffset() > 0
                    && firstFileOffset(node) >= replica.status().orElseThrow().logStartOffset();
        });
    }

    private void awaitPurged() {
        await().until(() -> IntStream.rangeClosed(1, 3).allMatch(node -> firstReplicatedOffset(node) > 0));
    }

    private void awaitCheckpoints(int... nodes) {
        for (int node : nodes) {
            await().until(() -> new CheckpointFile(new LocalDisk(), cluster.logDirectory(node))
                    .read()
                    .filter(checkpoint -> checkpoint.nextOffset() == appended)
                    .isPresent());
        }
    }

    private long firstReplicatedOffset(int node) {
        return cluster.replica(node).firstReplicatedOffset();
    }

    /**
     * Appends batches of one record each. The leader combines waiting batches into one entry, whose header grows with
     * their number.
     */
    private void appendMany(int count) throws Exception {
        PartitionReplica leader = cluster.replica(cluster.awaitLeader());
        for (int left = count; left > 0; left -= MAX_BATCHES_PER_ENTRY) {
            var futures = new ArrayList<CompletableFuture<AppendResult>>();
            for (int i = Math.min(left, MAX_BATCHES_PER_ENTRY); i > 0; i--) {
                futures.add(leader.append(Batches.of("x")));
            }
            for (CompletableFuture<AppendResult> future : futures) {
                assertThat(future.get(ReplicaCluster.DEADLINE.toSeconds(), TimeUnit.SECONDS))
                        .isInstanceOf(AppendResult.Appended.class);
                appended++;
            }
        }
    }

    private long firstFileOffset(int node) throws IOException {
        try (Stream<Path> files = Files.list(cluster.logDirectory(node))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.matches("\\d+\\.log"))
                    .mapToLong(name -> Long.parseLong(name.replace(".log", "")))
                    .min()
                    .orElseThrow();
        }
    }

    private long raftLogBytes(int node) {
        return cluster.raftDirectory(node)
                .resolve(cluster.partition.asUuid().toString())
                .resolve(SavedLog.FILE)
                .toFile()
                .length();
    }
}
