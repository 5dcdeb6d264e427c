package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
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

/** Tests restart, truncation and catch-up through Ratis' {@code DataApi}, on three real Raft servers. */
@Slow("three Raft servers for each test")
class ReplicatedPartitionTest {
    @TempDir
    Path directory;

    private ReplicaCluster cluster;

    @BeforeEach
    void start() {
        cluster = ReplicaCluster.started(directory);
    }

    @AfterEach
    void stop() {
        cluster.close();
        assertThat(cluster.halts()).isEmpty();
    }

    @Test
    void acknowledgedRecordsAreReadInOrder() throws Exception {
        assertThat(cluster.append(Batches.of("a", "b"))).isEqualTo(new AppendResult.Appended(0, false, 0));
        assertThat(cluster.append(Batches.of("c"))).isEqualTo(new AppendResult.Appended(2, false, 0));

        assertThat(read(cluster.awaitLeader())).containsExactly("0=a", "1=b", "2=c");
    }

    @Test
    void aRestartOfAllReplicasKeepsEveryRecordAndSequence() throws Exception {
        ByteBuffer batch = Batches.of(7, 0, "a", "b");
        cluster.append(batch);
        cluster.append(Batches.of(7, 2, "c"));

        cluster.stopAll();
        cluster.startAll();

        assertThat(cluster.append(batch)).isEqualTo(new AppendResult.Appended(0, true, 0));
        assertThat(cluster.append(Batches.of(7, 3, "d"))).isEqualTo(new AppendResult.Appended(3, false, 0));
        assertThat(read(cluster.awaitLeader())).containsExactly("0=a", "1=b", "2=c", "3=d");
    }

    @Test
    void aTransactionIsEndedByTheNextLeaderAndNeverBeginsAgain() throws Exception {
        cluster.append(Batches.of("before"));
        int first = cluster.awaitLeader();
        get(cluster.replica(first).append(Batches.transactional(7, 0, "a", "b"), 1, ""));
        cluster.append(Batches.of("after"));
        cluster.awaitAllAt(4);
        assertThat(committed(first).lastStableOffset()).isEqualTo(1);
        assertThat(Batches.read(committed(first).batches())).containsExactly("0=before");
        cluster.stop(first);

        int next = cluster.awaitLeader();
        CompletableFuture<Void> reader = cluster.replica(next).readable(1, Isolation.READ_COMMITTED);
        assertThat(reader).isNotDone();
        var abort = new TransactionEnd(7, (short) 0, 1, false, 2_000, "");
        assertThat(get(cluster.replica(next).end(abort))).isEqualTo(new AppendResult.Appended(4, false, 0));
        assertThat(get(cluster.replica(next).end(abort)))
                .as("a second marker is not written")
                .isEqualTo(new AppendResult.Appended(4, true, 0));

        assertThat(reader).succeedsWithin(ReplicaCluster.DEADLINE);
        cluster.start(first);
        cluster.awaitAllAt(5);
        cluster.stopAll();
        cluster.startAll();
        int last = cluster.awaitLeader();
        assertThat(committed(last).aborted()).containsExactly(new AbortedTransaction(7, 1, 4, 5));
        assertThat(refusal(get(cluster.replica(last).append(Batches.transactional(7, 2, "late"), 1, ""))))
                .isEqualTo(ErrorCode.INVALID_TRANSACTION_STATE);
        assertThat(get(cluster.replica(last).append(Batches.transactional(7, 2, "c"), 2, "")))
                .isEqualTo(new AppendResult.Appended(5, false, 0));
    }

    private FetchResult.Fetched committed(int node) {
        return (FetchResult.Fetched) cluster.replica(node).fetch(0, 1 << 20, Isolation.READ_COMMITTED);
    }

    private static AppendResult get(CompletableFuture<AppendResult> future) throws Exception {
        return future.get(ReplicaCluster.DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    @Test
    void anUncommittedEntryIsReplacedByTheNewLeadersOnDiskToo() throws Exception {
        cluster.append(Batches.of("kept"));
        int leader = cluster.awaitLeader();
        cluster.awaitAllAt(1);
        List<Integer> others = Stream.of(1, 2, 3).filter(n -> n != leader).toList();
        others.forEach(cluster::stop);
        var unacknowledged = cluster.replica(leader).append(Batches.of("lost", "lost too"));
        await().until(() -> cluster.replica(leader).status().orElseThrow().logEndOffset() == 3);
        cluster.stop(leader);
        assertThat(refusal(unacknowledged.get(30, TimeUnit.SECONDS))).isEqualTo(ErrorCode.LEADERSHIP_LOST);

        others.forEach(cluster::start);
        assertThat(cluster.append(Batches.of("won"))).isEqualTo(new AppendResult.Appended(1, false, 0));
        cluster.start(leader);
        cluster.awaitAllAt(2);
        cluster.stopAll();

        List<byte[]> files = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            files.add(logBytes(node));
        }
        assertThat(new String(files.get(leader - 1), UTF_8))
                .contains("kept", "won")
                .doesNotContain("lost");
        assertThat(files.get(1)).isEqualTo(files.get(0));
        assertThat(files.get(2)).isEqualTo(files.get(0));
    }

    @Test
    void aReplicaThatLagsMoreThanTheMemoryLimitIsSentDataFromDisk() throws Exception {
        int stopped = cluster.followerOf(cluster.awaitLeader());
        cluster.stop(stopped);
        String large = "x".repeat(512 << 10);
        for (int i = 0; i < 24; i++) {
            cluster.append(Batches.of(large + i));
        }

        cluster.start(stopped);
        cluster.awaitAllAt(24);
        cluster.stopAll();

        assertThat(logBytes(1)).isEqualTo(logBytes(2)).isEqualTo(logBytes(3));
    }

    @Test
    void aFollowerRefusesWithNotLeader() throws Exception {
        int follower = cluster.followerOf(cluster.awaitLeader());

        AppendResult result = cluster.replica(follower).append(Batches.of("a")).get(30, TimeUnit.SECONDS);

        assertThat(refusal(result)).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(cluster.replica(follower).fetch(0, 1_000)).isInstanceOf(FetchResult.Refused.class);
    }

    @Test
    void aLeaderWithoutAMajorityReportsNoEndOffset() throws Exception {
        // The request fails when the leader steps down, which takes an election timeout.
        cluster.restartAll(Duration.ofSeconds(2));
        cluster.append(Batches.of("a"));
        int leader = cluster.awaitLeader();
        assertThat(cluster.replica(leader).endOffset())
                .succeedsWithin(ReplicaCluster.DEADLINE)
                .isEqualTo(1L);
        Stream.of(1, 2, 3).filter(n -> n != leader).forEach(cluster::stop);

        assertThat(cluster.replica(leader).endOffset()).failsWithin(ReplicaCluster.DEADLINE);
    }

    @Test
    void onlyIdleProducersExpireAndTheyDoSoOnEveryReplica() throws Exception {
        Duration expiration = Duration.ofSeconds(100);
        cluster.append(Batches.of(7, 0, "idle"));
        expireProducers(0, expiration);
        cluster.append(Batches.of(8, 0, "active"));
        expireProducers(99, expiration);
        assertThat(cluster.append(Batches.of(7, 0, "idle"))).isEqualTo(new AppendResult.Appended(0, true, 0));

        expireProducers(100, expiration);

        await().untilAsserted(() -> {
            for (int node = 1; node <= 3; node++) {
                var machine = (PartitionStateMachine) cluster.replica(node).machine();
                assertThat(machine.applied().hasProducersIdleSince(1)).isFalse();
                assertThat(machine.applied().hasProducersIdleSince(2)).isTrue();
            }
        });
        // The leader's speculative state drops the producer shortly after the applied state does. Until then this batch
        // is refused as out of order, so polling never appends it.
        await().until(() -> refusal(cluster.append(Batches.of(7, 5, "late"))) == ErrorCode.UNKNOWN_PRODUCER);
        assertThat(refusal(cluster.append(Batches.of(7, 1, "late")))).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
        assertThat(cluster.append(Batches.of(8, 0, "active"))).isEqualTo(new AppendResult.Appended(1, true, 0));
        assertThat(cluster.append(Batches.of(9, 0, "new"))).isEqualTo(new AppendResult.Appended(2, false, 0));
    }

    private void expireProducers(long second, Duration expiration) {
        cluster.awaitLeader();
        for (int node = 1; node <= 3; node++) {
            cluster.replica(node).maintainer().expireProducers(TimeUnit.SECONDS.toNanos(second), expiration, 0);
        }
    }

    @Test
    void recordsBelowTheLogStartAreNoLongerServedOnAnyLeader() throws Exception {
        cluster.append(Batches.of("a"));
        cluster.append(Batches.of("b"));

        cluster.replica(cluster.awaitLeader()).advanceLogStart(1).get(30, TimeUnit.SECONDS);
        cluster.stopAll();
        cluster.startAll();

        PartitionReplica leader = cluster.replica(cluster.awaitLeader());
        assertThat(leader.fetch(0, 1_000))
                .isInstanceOfSatisfying(
                        FetchResult.Refused.class,
                        refused -> assertThat(refused.refusal().code()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE));
        assertThat(leader.status().orElseThrow().logStartOffset()).isEqualTo(1);
    }

    private static ErrorCode refusal(AppendResult result) {
        return ((AppendResult.Refused) result).refusal().code();
    }

    private List<String> read(int node) {
        return Batches.read(((FetchResult.Fetched) cluster.replica(node).fetch(0, 1 << 20)).batches());
    }

    private byte[] logBytes(int node) throws IOException {
        try (Stream<Path> files = Files.list(cluster.logDirectory(node))) {
            var bytes = new java.io.ByteArrayOutputStream();
            for (Path file :
                    files.filter(f -> f.toString().endsWith(".log")).sorted().toList()) {
                bytes.write(Files.readAllBytes(file));
            }
            return bytes.toByteArray();
        }
    }
}
