package io.raftlog.broker.storage;

import static io.raftlog.broker.storage.ReplicaStateLimits.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.HeapShare;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReplicaStateLimitsTest {
    private static final int MAX_PER_PARTITION = 250_000;

    @Test
    void replicasThatGrowInAnyOrderStayWithinTheCapacityAndEachGetsAShare() {
        var random = new Random(1);
        for (int round = 0; round < 100; round++) {
            int capacity = 2 * (50 + random.nextInt(200));
            int[] counts = new int[1 + random.nextInt(10)];

            for (int attempt = 0; attempt < 10 * capacity; attempt++) {
                // Widen the choice gradually, so that the first replicas grow long before the last ones start.
                int replica = random.nextInt(1 + attempt * counts.length / (5 * capacity)) % counts.length;
                counts[replica] += counts[replica] < ReplicaStateLimits.fairLimit(counts, capacity) ? 1 : 0;
            }

            assertThat(Arrays.stream(counts).sum()).isBetween(capacity - counts.length, capacity);
            assertThat(Arrays.stream(counts).min().orElseThrow()).isGreaterThanOrEqualTo(capacity / 2 / counts.length);
        }
    }

    @Test
    void aFloodBetweenTwoCountsLeavesOtherPartitionsTheirShare() {
        assertThat(ReplicaStateLimits.fairLimit(new int[] {5_000, 5_000, 0, 3}, 800))
                .isEqualTo(100);
    }

    @Test
    void idleProducersExpireBeforeAnyIsRefused() {
        ReplicaStateLimits node = node(HeapShare.MIN_HEAP);

        assertThat(node.countProducers(new int[] {3_000, 3_000})).isFalse();
        assertThat(node.countProducers(new int[] {4_000, 4_000})).isTrue();

        assertThat(node.ownProducerLimit()).isEqualTo(UNLIMITED);
    }

    @Test
    void aLeaderAdmitsOnlyWhatItsFullestFollowerHasRoomFor() {
        ReplicaStateLimits follower = node(HeapShare.MIN_HEAP);
        ReplicaStateLimits leader = node(64L << 30);
        leader.watchPeers(follower::ownProducerLimit);

        follower.countProducers(new int[] {12_000, 12_000, 10, 10});
        assertThat(leader.countProducers(new int[] {10})).isTrue();
        assertThat(leader.producerLimit()).isEqualTo(follower.producerLimit()).isLessThan(5_000);

        follower.countProducers(new int[] {0, 0, 10, 10});
        assertThat(leader.countProducers(new int[] {10})).isFalse();
        assertThat(leader.producerLimit()).isEqualTo(MAX_PER_PARTITION);
    }

    @Test
    void onlyAPartitionWithTooManyProducersOrAbortedTransactionsRefusesTransactions() {
        ReplicaStateLimits node = node(HeapShare.MIN_HEAP);
        int share = (int) HeapShare.ABORTED_TRANSACTIONS.bytes(HeapShare.MIN_HEAP);

        node.countAborted(new int[] {share / 3, 10});
        assertThat(node.transactionRefusal(MAX_PER_PARTITION - 1, () -> share / 3))
                .isEmpty();
        assertThat(node.transactionRefusal(MAX_PER_PARTITION, () -> 0)).isPresent();

        node.countAborted(new int[] {share, 10});
        assertThat(node.transactionRefusal(0, () -> share)).isPresent();
        assertThat(node.transactionRefusal(0, () -> 10)).isEmpty();
    }

    @Test
    void batchesAloneDoNotMakeOtherNodesRefuseKnownProducers() {
        ReplicaStateLimits node = node(HeapShare.MIN_HEAP);

        assertThat(node.isFull(node.producerLimit(), () -> 0)).isFalse();
        assertThat(node.isFull(node.producerLimit() * 5 / 4, () -> 0)).isTrue();
    }

    private static ReplicaStateLimits node(long heap) {
        return new ReplicaStateLimits(MAX_PER_PARTITION, Duration.ofDays(1), heap);
    }
}
