package io.raftlog.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.internal.producer.PartitionBuffer.Added;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.record.ByteArrays;
import io.raftlog.record.CompressionCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PartitionBufferTest {
    private static final int BATCH_BYTES = 200;
    private static final DeliveryCallback NO_CALLBACK = new DeliveryCallback() {
        @Override
        public void appended(long offset, boolean duplicate) {}

        @Override
        public void failed(Failure failure) {}
    };

    private final PartitionBuffer buffer =
            new PartitionBuffer(CompressionCodec.NONE, BATCH_BYTES, ByteArrays.FROM_HEAP, 1_000);

    /** Covers a race: the sender finds no closed batch, then a batch fills up before the sender closes the open one. */
    @Test
    void aBatchThatIsClosedEarlyDoesNotOvertakeFullBatches() {
        assertThat(buffer.takeClosed()).isNull();
        int first = fill(0);

        buffer.closeOpen();

        assertThat(counts()).containsExactly(first, 1);
    }

    @Test
    void aBatchThatIsClosedByAgeComesAfterFullOnes() {
        int first = fill(5);

        assertThat(buffer.closeOpen(10, 14)).isFalse();
        assertThat(buffer.closeOpen(10, 15)).isTrue();

        assertThat(counts()).containsExactly(first, 1);
        assertThat(buffer.closeOpen(0, 20)).isFalse();
    }

    @Test
    void aNewBatchSizeAppliesToTheNextBatch() {
        int before = fill(0);
        buffer.closeOpen();

        buffer.batchBytes(BATCH_BYTES / 2);

        assertThat(fill(0)).isLessThan(before);
    }

    /** Adds records until a batch is full, and returns the number of records in that batch. */
    private int fill(long nowNanos) {
        for (int i = 0; ; i++) {
            Added added = buffer.add(0, null, ByteBuffer.allocate(10), List.of(), NO_CALLBACK, 1, nowNanos);
            if (added == Added.AFTER_FULL_BATCH) {
                return i;
            }
        }
    }

    private List<Integer> counts() {
        List<Integer> counts = new ArrayList<>();
        for (ProducerBatch batch = buffer.takeClosed(); batch != null; batch = buffer.takeClosed()) {
            counts.add(batch.count());
        }
        return counts;
    }
}
