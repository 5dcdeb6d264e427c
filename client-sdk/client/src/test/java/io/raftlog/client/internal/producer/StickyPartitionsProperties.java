package io.raftlog.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.internal.routing.CachedTopic;
import java.util.Arrays;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class StickyPartitionsProperties {
    /** This property ensures that no partition is ever more than eight batches ahead of another. */
    @Property
    void partitionsAreUsedRoundRobinForAtMostEightBatchesEach(
            @ForAll @IntRange(min = 2, max = 20) int partitions, @ForAll long seed) {
        StickyPartitions sticky = new StickyPartitions();
        CachedTopic topic = StickyPartitionsTest.topic(partitions);
        Random random = new Random(seed);
        int[] turns = new int[partitions];
        int current = sticky.partition(topic, 0);
        turns[current]++;
        int fullBatches = 0;
        long now = 0;

        for (int step = 0; step < 300; step++) {
            now += random.nextInt(10_000_000);
            switch (random.nextInt(12)) {
                case 0 -> sticky.leave(topic, current, now);
                case 1 -> sticky.mayLeave(topic, current, now);
                default -> {
                    sticky.filledBatch(topic, current, random.nextInt(20) > 0, now);
                    fullBatches++;
                }
            }
            int next = sticky.partition(topic, now);
            if (next == current) {
                assertThat(fullBatches).isLessThan(StickyPartitions.MAX_FULL_BATCHES);
            } else {
                current = next;
                turns[current]++;
                fullBatches = 0;
            }
            int[] sorted = turns.clone();
            Arrays.sort(sorted);
            assertThat(sorted[partitions - 1] - sorted[0]).isLessThanOrEqualTo(1);
        }
    }
}
