package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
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
import java.time.Duration;
import java.util.ArrayList;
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

/** Three real replicas, one of which lacks what the others have purged from their Raft logs. */
@Slow("starts three Raft servers for each of its tests")
class SeededReplicaTest {
    private static final RaftLogPolicy POLICY = new RaftLogPolicy(16 << 10, Duration.ofMillis(300), 0);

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
        cluster.seeds.letAllPass();
        cluster.close();
        assertThat(cluster.halts()).isEmpty();
    }

    @Test
    void aReplicaThatLacksPurgedEntriesIsSeededAndFollows() throws Exception {
        int away = leaveOneBehind();

        cluster.start(away);
        cluster.awaitAllAt(appended);

        assertThat(cluster.seeds.sources()).isNotEmpty().doesNotContain(away);
        appendMany(100);
        cluster.awaitAllAt(appended);
        assertAllEqualOnDisk();
    }

    @Test
    void aWipedReplicaIsSeededWithEverySequence() throws Exception {
        cluster.append(Batches.of(7, 0, "a", "b"));
        appended += 2;
        int away = leaveOneBehind();
        wipe(away);

        cluster.start(away);
        cluster.awaitAllAt(appended);
        assertThat(stateOf(away)).isEqualTo(stateOf(cluster.awaitLeader()));
        // From now on there is a majority only with this replica.
        int other = Stream.of(1, 2, 3)
                .filter(node -> node != away && node != cluster.awaitLeader())
                .findFirst()
                .orElseThrow();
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
        leader.append(Batches.transactional(7, 0, "a", "b"), 1).get(30, TimeUnit.SECONDS);
        leader.end(new TransactionEnd(7, (short) 0, 1, false, 2_000)).get(30, TimeUnit.SECONDS);
        leader.append(Batches.transactional(7, 2, "open"), 2).get(30, TimeUnit.SECONDS);
        appended += 4;
        int away = leaveOneBehind();
        wipe(away);

        cluster.start(away);
        cluster.awaitAllAt(appended);

        assertThat(stateOf(away)).isEqualTo(stateOf(cluster.awaitLeader()));
        assertThat(cluster.replica(away).lastStableOffset()).isEqualTo(3);
        cluster.stopAll();
        try (PartitionLog log = PartitionLog.open(cluster.logDirectory(away), new LogSettings(4 << 20, 4096))) {
            assertThat(log.findCommitted(0, 3, 1 << 20).aborted()).containsExactly(new AbortedTransaction(7, 0, 2, 3));
        }
    }

    @Test
    void afterARestartASeededReplicaContinuesFromItsSeed() throws Exception {
        int away = leaveOneBehind();
        cluster.start(away);
        cluster.awaitAllAt(appended);

        cluster.stop(away);
        int seeds = cluster.seeds.sources().size();
        appendMany(10);
        cluster.start(away);
        cluster.awaitAllAt(appended);

        assertThat(cluster.seeds.sources()).hasSize(seeds);
        assertAllEqualOnDisk();
    }

    @Test
    void writesContinueWhileAReplicaIsSeeded() throws Exception {
        int away = leaveOneBehind();
        cluster.seeds.holdAfter(2);
        cluster.start(away);
        await().atMost(ReplicaCluster.DEADLINE).until(cluster.seeds::held);

        appendMany(3_000);
        assertThat(cluster.replica(away).status().orElseThrow().highWatermark()).isLessThan(appended);

        cluster.seeds.letAllPass();
        cluster.awaitAllAt(appended);
        assertAllEqualOnDisk();
    }

    @Test
    void aReplicaIsSeededAlthoughTheLeaderChangesMeanwhile() throws Exception {
        int away = leaveOneBehind();
        cluster.seeds.holdAfter(2);
        cluster.start(away);
        await().atMost(ReplicaCluster.DEADLINE).until(cluster.seeds::held);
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
        int away = leaveOneBehind();
        cluster.seeds.holdAfter(3);
        cluster.start(away);
        await().atMost(ReplicaCluster.DEADLINE).until(cluster.seeds::held);

        cluster.seeds.breakAfter(0);
        cluster.stop(away);
        cluster.start(away);

        cluster.awaitAllAt(appended);
        assertAllEqualOnDisk();
    }

    @Test
    void aReplicaIsNotSeededWithDamagedData() throws Exception {
        int away = leaveOneBehind();
        appendLarge(9);
        int leader = cluster.awaitLeader();
        Path oldest = logFiles(leader).get(0);
        assertThat(logFiles(leader)).hasSizeGreaterThan(2);

        // No reader there would find the damage: the entries are purged. The leader is asked first.
        changeByte(oldest, RecordBatch.HEADER_BYTES + 4);
        cluster.start(away);
        cluster.awaitAllAt(appended);

        cluster.replica(away).verify(bytes -> true);
    }

    @Test
    void aSeededReplicaHasFilesThatWereNotVerifiedYet() throws Exception {
        int away = leaveOneBehind();
        cluster.seeds.holdAfter(2);
        cluster.start(away);
        await().atMost(ReplicaCluster.DEADLINE).until(cluster.seeds::held);
        PartitionReplica replica = cluster.replica(away);
        assertThat(replica.hasUnverifiedFiles()).isTrue();
        replica.verify(bytes -> true);
        assertThat(replica.hasUnverifiedFiles()).isFalse();

        cluster.seeds.letAllPass();
        cluster.awaitAllAt(appended);

        assertThat(replica.hasUnverifiedFiles()).isTrue();
        replica.verify(bytes -> true);
        assertThat(replica.hasUnverifiedFiles()).isFalse();
    }

    @Test
    void aReplicaWithoutItsFirstSegmentIsQuarantined() throws Exception {
        appendLarge(6);
        cluster.awaitAllAt(appended);
        int losing = cluster.followerOf(cluster.awaitLeader());
        cluster.stop(losing);
        assertThat(logFiles(losing)).hasSizeGreaterThan(1);
        Files.delete(logFiles(losing).get(0));

        cluster.start(losing);

        assertThat(cluster.quarantined()).containsOnlyKeys(losing);
        assertThat(cluster.quarantined().get(losing)).contains("is missing");
    }

    /** How far the installation got when the process was killed; Ratis had not started to purge its log. */
    enum KilledAfter {
        RECEIVING,
        PUTTING_THE_OLD_FILES_ASIDE,
        PUTTING_THE_SEED_IN_PLACE,
        DELETING_THE_OLD_FILES
    }

    @ParameterizedTest
    @EnumSource
    void aReplicaKilledWhileItsSeedWasInstalledComesBack(KilledAfter step) throws Exception {
        int away = leaveOneBehind();
        int leader = cluster.awaitLeader();
        Path files = cluster.logDirectory(away);
        try (var seed = new ReplicaSeed(
                cluster.partition,
                files,
                new LogSettings(4 << 20, 4096),
                new PartitionReplica.Seeds(cluster.seeds, () -> Long.MAX_VALUE, Runnable::run))) {
            assertThat(seed.ready(List.of(leader), 1)).isEmpty();
            assertThat(seed.ready(List.of(leader), 1)).isPresent();
            if (step.compareTo(KilledAfter.PUTTING_THE_OLD_FILES_ASIDE) >= 0) {
                Files.move(files, files.resolveSibling("log.replaced"));
            }
            if (step.compareTo(KilledAfter.PUTTING_THE_SEED_IN_PLACE) >= 0) {
                Files.move(files.resolveSibling("log.seed"), files);
            }
            if (step.compareTo(KilledAfter.DELETING_THE_OLD_FILES) >= 0) {
                delete(files.resolveSibling("log.replaced"));
            }
        }

        cluster.start(away);
        if (step.compareTo(KilledAfter.PUTTING_THE_OLD_FILES_ASIDE) >= 0) {
            assertThat(cluster.replica(away).status().orElseThrow().logEndOffset())
                    .isEqualTo(appended);
        }
        appendMany(20);
        cluster.awaitAllAt(appended);
        cluster.stop(away);
        appendMany(20);
        cluster.start(away);

        cluster.awaitAllAt(appended);
        assertThat(files.resolveSibling("log.replaced")).doesNotExist();
        assertAllEqualOnDisk();
    }

    /** Stops a follower and writes until the others have purged the entries that it needs next. */
    private int leaveOneBehind() throws Exception {
        appendMany(50);
        cluster.awaitAllAt(appended);
        int away = cluster.followerOf(cluster.awaitLeader());
        cluster.stop(away);
        int first = appended;
        do {
            appendMany(2_000);
            // Large ones, for several segments.
            appendLarge(3);
        } while (!othersPurgedBeyond(away, first));
        return away;
    }

    private boolean othersPurgedBeyond(int away, long offset) {
        return Stream.of(1, 2, 3)
                .filter(node -> node != away)
                .allMatch(node -> cluster.replica(node).firstReplicatedOffset() > offset);
    }

    private void appendMany(int count) throws Exception {
        PartitionReplica leader = cluster.replica(cluster.awaitLeader());
        var answers = new ArrayList<CompletableFuture<AppendResult>>();
        for (int i = 0; i < count; i++) {
            answers.add(leader.append(Batches.of("x")));
        }
        for (CompletableFuture<AppendResult> answer : answers) {
            assertThat(answer.get(ReplicaCluster.DEADLINE.toSeconds(), TimeUnit.SECONDS))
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

    /** The state on which it would decide as leader. */
    private PartitionState stateOf(int node) {
        return ((PartitionStateMachine) cluster.replica(node).machine()).applied().stateCopy();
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
