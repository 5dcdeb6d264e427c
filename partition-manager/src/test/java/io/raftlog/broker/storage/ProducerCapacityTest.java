package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProducerCapacityTest {
    private static final int MAX_PER_PARTITION = 250_000;

    @Test
    void aFullNodeLimitsEachPartitionToItsShareUntilProducersExpire() {
        var capacity = new ProducerCapacity(MAX_PER_PARTITION, 300_000_000);

        capacity.update(IntStream.of(60_000, 40_000, 5, 0).summaryStatistics());
        assertThat(capacity.limit()).isEqualTo(25_000);

        capacity.update(IntStream.of(60_000, 0, 5, 0).summaryStatistics());
        assertThat(capacity.limit()).isEqualTo(MAX_PER_PARTITION);
    }
}
