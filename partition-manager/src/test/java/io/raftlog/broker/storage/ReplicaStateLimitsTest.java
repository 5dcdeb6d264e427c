package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReplicaStateLimitsTest {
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
}
