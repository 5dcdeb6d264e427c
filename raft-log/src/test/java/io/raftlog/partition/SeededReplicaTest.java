package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableRangeSet;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.BatchSource;
import io.raftlog.log.IntactBatches;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.partition.seed.Retirement;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.record.RecordBatch;
import io.raftlog.tier.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests seeding on three real replicas, one of which lacks entries that the others have purged. */
@Slow("starts three Raft servers for each of its tests")
class SeededReplicaTest {
    private static final RaftLogPolicy POLICY = new RaftLogPolicy(16 << 10, Duration.ofMillis(200), 0);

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
        cluster.seeds.release();
        cluster.close();
        assertThat(cluster.halts()).isEmpty();
    }

    @Test
    void aReplicaThatLacksPurgedEntriesIsSeededAndFollows() throws Exception {
        int lagging = stopFollowerAndPurge();

        cluster.start(lagging);
        cluster.awaitAllAt(appended);

        assertThat(cluster.seeds.sources()).isNotEmpty().doesNotContain(lagging);
        appendMany(100);
        cluster.awaitAllAt(appended);
        assertAllEqualOnDisk();
    }

    @Test
    void aReturningReplicaFetchesOnlyWhatItMissed() throws Exception {
        appendLarge(10);
        int lagging = stopFollowerAndPurge();
        int missed = logBytes(cluster.awaitLeader()).length - logBytes(lagging).length;

        cluster.start(lagging);

        cluster.awaitAllAt(appended);
        assertThat(cluster.seeds.offeredBytes).hasValueBetween(missed, missed + 1_000);
        assertAllEqualOnDisk();
    }

    @Test
    void aSeedKeepsTheAgeOfASegment() throws Exception {
        appendLarge(3);
        int lagging = stopFollowerAndPurge();
        wipe(lagging);
        var old = FileTime.fromMillis(1_000_000);
        for (int node : List.of(lagging % 3 + 1, (lagging + 1) % 3 + 1)) {
            Files.setLastModifiedTime(logFiles(node).getFirst(), old);
        }

        cluster.start(lagging);
        cluster.awaitAllAt(appended);

        assertThat(Files.getLastModifiedTime(logFiles(lagging).getFirst())).isEqualTo(old);
    }

    @Test
    void aWipedReplicaIsSeededWithEverySequence() throws Exception {
        cluster.append(Batches.of(7, 0, "a", "b"));
        appended += 2;
        int lagging = stopFollowerAndPurge();
        wipe(lagging);

        cluster.start(lagging);
        cluster.awaitAllAt(appended);
        assertThat(stateOf(lagging)).isEqualTo(stateOf(cluster.awaitLeader()));
        // Stop the other follower, so that every commit needs the seeded replica.
        int other = 6 - lagging - cluster.awaitLeader();
        cluster.stop(other);

        assertThat(cluster.append(Batches.of(7, 0, "a", "b"))).isEqualTo(new AppendResult.Appended(0, true, 0));
        assertThat(cluster.append(Batches.of(7, 2, "c"))).isEqualTo(new AppendResult.Appended(appended, false, 0));
        appended++;
        cluster.start(other);
        cluster.awaitAllAt(appended);
        assertAllEqualOnDisk();
    }

    @Test
    void aSeededReplicaKnowsAbortedAndOpenTransactions() throws Exception {
        PartitionReplica leader = cluster.replica(cluster.awaitLeader());
        leader.append(Batches.transactional(7, 0, "a", "b"), 1, "").get(30, TimeUnit.SECONDS);
        leader.end(new TransactionEnd(7, (short) 0, 1, false, 2_000, "")).get(30, TimeUnit.SECONDS);
        leader.append(Batches.transactional(7, 2, "open"), 2, "").get(30, TimeUnit.SECONDS);
        appended += 4;
        int lagging = stopFollowerAndPurge();
        wipe(lagging);

        cluster.start(lagging);
        cluster.awaitAllAt(appended);

        assertThat(stateOf(lagging)).isEqualTo(stateOf(cluster.awaitLeader()));
        assertThat(cluster.replica(lagging).lastStableOffset()).isEqualTo(3);
        cluster.stopAll();
        try (PartitionLog log = PartitionLog.open(cluster.logDirectory(lagging), new LogSettings(4 << 20, 4096))) {
            assertThat(log.findCommitted(0, 3, 1 << 20).aborted()).containsExactly(new AbortedTransaction(7, 0, 2, 3));
        }
    }

    @Test
    void afterARestartASeededReplicaContinuesFromItsSeed() throws Exception {
        int lagging = stopFollowerAndPurge();
        cluster.start(lagging);
        cluster.awaitAllAt(appended);

        cluster.stop(lagging);
        int seeds = cluster.seeds.sources().size();
        appendMany(10);
        cluster.start(lagging);
        cluster.awaitAllAt(appended);

        assertThat(cluster.seeds.sources()).hasSize(seeds);
        assertAllEqualOnDisk();
    }

    @Test
    void writesContinueWhileAReplicaIsSeeded() throws Exception {
        int lagging = stopFollowerAndPurge();
        cluster.seeds.holdAfter(2);
        cluster.start(lagging);
        await().until(cluster.seeds::held);

        appendMany(3_000);
        assertThat(cluster.replica(lagging).status().orElseThrow().highWatermark())
                .isLessThan(appended);

        cluster.seeds.release();
        cluster.awaitAllAt(appended);
        assertAllEqualOnDisk();
    }

    @Test
    void aReplicaIsSeededAlthoughTheLeaderChangesMeanwhile() throws Exception {
        int lagging = stopFollowerAndPurge();
        cluster.seeds.holdAfter(2);
        cluster.start(lagging);
        await().until(cluster.seeds::held);
        int leader = cluster.awaitLeader();

        cluster.stop(leader);
        cluster.seeds.breakAfter(0);
        cluster.start(leader);
        appendMany(100);

        cluster.awaitAllAt(appended);
        assertAllEqualOnDisk();
    }

    @Test
    void aSeedingInterruptedByAStopContinuesAfterTheNextStart() throws Exception {
        int lagging = stopFollowerAndPurge();
        cluster.seeds.holdAfter(3);
        cluster.start(lagging);
        await().until(cluster.seeds::held);

        cluster.seeds.breakAfter(0);
        cluster.stop(lagging);
        cluster.start(lagging);

        cluster.awaitAllAt(appended);
        assertAllEqualOnDisk();
    }

    @Test
    void aSeedCopiesTheDamageOfItsSourceAndIsRepairedFromAnotherReplica() throws Exception {
        int lagging = stopFollowerAndPurge();
        wipe(lagging);
        appendLarge(9);
        int leader = cluster.awaitLeader();
        Path oldest = logFiles(leader).get(0);
        assertThat(logFiles(leader)).hasSizeGreaterThan(2);

        // Corrupt the leader's file, because the first seed is requested from the leader. Only seeding reads these
        // bytes, because their Raft entries are purged.
        changeByte(oldest, RecordBatch.HEADER_BYTES + 4);
        cluster.start(lagging);
        cluster.awaitAllAt(appended);

        assertThat(cluster.replica(lagging).repair().inspection().firstProblem())
                .isPresent();
        repair(lagging, leader, 6 - leader - lagging);
        assertThat(cluster.scrub(lagging)).isEmpty();
    }

    @Test
    void theFilesThatASeedReplacesAreRetired() throws Exception {
        int lagging = stopFollowerAndPurge();
        // A damaged log cannot be continued.
        changeByte(logFiles(lagging).get(0), RecordBatch.HEADER_BYTES + 4);
        byte[] before = Files.readAllBytes(logFiles(lagging).get(0));

        cluster.start(lagging);
        cluster.awaitAllAt(appended);

        assertThat(cluster.scrub(lagging)).isEmpty();
        try (Stream<Path> all = Files.list(cluster.logDirectory(lagging).getParent())) {
            assertThat(all.filter(path ->
                            Retirement.replicaOf(path.getFileName().toString()).isPresent()))
                    .singleElement()
                    .satisfies(retired -> assertThat(retired.resolve("00000000000000000000.log"))
                            .hasBinaryContent(before));
        }
    }

    @Test
    void aReplicaWithoutItsFirstSegmentOpensAndIsRepaired() throws Exception {
        appendLarge(6);
        cluster.awaitAllAt(appended);
        int leader = cluster.awaitLeader();
        int damaged = cluster.followerOf(leader);
        cluster.stop(damaged);
        assertThat(logFiles(damaged)).hasSizeGreaterThan(1);
        Files.delete(logFiles(damaged).get(0));

        cluster.start(damaged);

        assertThat(cluster.quarantined()).isEmpty();
        repair(damaged, leader);
        assertAllEqualOnDisk();
    }

    private void repair(int node, int... from) throws IOException {
        List<BatchSource> sources = Arrays.stream(from)
                .mapToObj(cluster::logDirectory)
                .<BatchSource>map(directory ->
                        (start, end) -> List.of(IntactBatches.read(new LocalDisk(), directory, start, end)))
                .toList();
        cluster.replica(node).repair().attempt(sources, ImmutableRangeSet.of(), List.of());
    }

    /**
     * The last step of the seed installation that completed before the process was killed. Ratis has not purged its log
     * yet.
     */
    enum KilledAfter {
        RECEIVING,
        RENAMING_THE_OLD_FILES,
        RENAMING_THE_SEED,
        DELETING_THE_OLD_FILES
    }

    @ParameterizedTest
    @EnumSource
    void aReplicaKilledDuringSeedInstallationRecovers(KilledAfter step) throws Exception {
        int lagging = stopFollowerAndPurge();
        int leader = cluster.awaitLeader();
        Path files = cluster.logDirectory(lagging);
        try (var seed = new ReplicaSeed(
                cluster.partition,
                files,
                new LogSettings(4 << 20, 4096),
                new PartitionReplica.Seeds(cluster.seeds, () -> Long.MAX_VALUE, Runnable::run))) {
            assertThat(seed.ready(List.of(leader), 1)).isEmpty();
            assertThat(seed.ready(List.of(leader), 1)).isPresent();
            if (step.compareTo(KilledAfter.RENAMING_THE_OLD_FILES) >= 0) {
                Files.move(files, files.resolveSibling("log.replaced"));
            }
            if (step.compareTo(KilledAfter.RENAMING_THE_SEED) >= 0) {
                Files.move(files.resolveSibling("log.seed"), files);
            }
            if (step.compareTo(KilledAfter.DELETING_THE_OLD_FILES) >= 0) {
                delete(files.resolveSibling("log.replaced"));
            }
        }

        cluster.start(lagging);
        if (step.compareTo(KilledAfter.RENAMING_THE_OLD_FILES) >= 0) {
            assertThat(cluster.replica(lagging).status().orElseThrow().logEndOffset())
                    .isEqualTo(appended);
        }
        appendMany(20);
        cluster.awaitAllAt(appended);
        cluster.stop(lagging);
        appendMany(20);
        cluster.start(lagging);

        cluster.awaitAllAt(appended);
        assertThat(files.resolveSibling("log.replaced")).doesNotExist();
        assertAllEqualOnDisk();
    }

    /** Stops a follower and writes until the others have purged the entries that it needs next. */
    private int stopFollowerAndPurge() throws Exception {
        appendMany(50);
        cluster.awaitAllAt(appended);
        int lagging = cluster.followerOf(cluster.awaitLeader());
        cluster.stop(lagging);
        int first = appended;
        appendMany(500);
        // The third large entry starts a new file of the Raft log, so the previous file can be purged.
        appendLarge(3);
        await().until(() -> othersPurgedBeyond(lagging, first));
        return lagging;
    }

    private boolean othersPurgedBeyond(int lagging, long offset) {
        return Stream.of(1, 2, 3)
                .filter(node -> node != lagging)
                .allMatch(node -> cluster.replica(node).firstReplicatedOffset() > offset);
    }

    private void appendMany(int count) throws Exception {
        PartitionReplica leader = cluster.replica(cluster.awaitLeader());
        var futures = new ArrayList<CompletableFuture<AppendResult>>();
        for (int i = 0; i < count; i++) {
            futures.add(leader.append(Batches.of("x")));
        }
        for (CompletableFuture<AppendResult> future : futures) {
            assertThat(future.get(ReplicaCluster.DEADLINE.toSeconds(), TimeUnit.SECONDS))
                    .isInstanceOf(AppendResult.Appended.class);
        }
        appended += count;
    }

    private void appendLarge(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            cluster.append(Batches.of("x".repeat(900_000)));
            appended++;
        }
    }

    private static void changeByte(Path path, int position) throws IOException {
        try (var file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            file.read(one, position);
            file.write(one.put(0, (byte) (one.get(0) ^ 1)).flip(), position);
        }
    }

    private void wipe(int node) throws IOException {
        delete(cluster.raftDirectory(node));
        delete(cluster.logDirectory(node));
    }

    private static void delete(Path tree) throws IOException {
        try (Stream<Path> paths = Files.walk(tree)) {
            for (Path path : paths.sorted((a, b) -> b.compareTo(a)).toList()) {
                Files.delete(path);
            }
        }
    }

    /** Returns the node's applied partition state. */
    private PartitionState stateOf(int node) {
        return ((PartitionStateMachine) cluster.replica(node).machine())
                .applied()
                .stateCopy();
    }

    private void assertAllEqualOnDisk() {
        cluster.stopAll();
        byte[] first = logBytes(1);
        assertThat(first.length).isGreaterThan(appended);
        assertThat(logBytes(2)).isEqualTo(first);
        assertThat(logBytes(3)).isEqualTo(first);
    }

    private byte[] logBytes(int node) {
        try {
            var bytes = new ByteArrayOutputStream();
            for (Path file : logFiles(node)) {
                bytes.write(Files.readAllBytes(file));
            }
            return bytes.toByteArray();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The log files of all segments, oldest first. */
    private List<Path> logFiles(int node) throws IOException {
        try (Stream<Path> files = Files.list(cluster.logDirectory(node))) {
            return files.filter(f -> f.toString().endsWith(".log")).sorted().toList();
        }
    }
}
