package io.raftlog.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;

class LingerPolicyTest {
    private static final long NEVER = Long.MAX_VALUE;
    private static final int BATCH_BYTES = 1_000;

    private final PartitionLane lane = new PartitionLane("orders/0", 4, settled -> {});
    private final LingerPolicy policy = new LingerPolicy(0, NEVER);

    @Test
    void aRecordIsDueImmediatelyIfNothingIsInFlight() {
        assertThat(policy.dueNanos(lane)).isZero();
    }

    @Test
    void recordsLingerBrieflyWhileABatchIsInFlight() {
        ProducerBatch inFlight = send();

        assertThat(policy.dueNanos(lane)).isEqualTo(LingerPolicy.MAX_IN_FLIGHT_LINGER_NANOS);
        lane.appended(inFlight, 1, 0, false);
        assertThat(policy.dueNanos(lane)).isZero();
    }

    @Test
    void aLongerConfiguredLingerApplies() {
        LingerPolicy longLinger = new LingerPolicy(2 * LingerPolicy.MAX_IN_FLIGHT_LINGER_NANOS, NEVER);

        assertThat(longLinger.dueNanos(lane)).isEqualTo(2 * LingerPolicy.MAX_IN_FLIGHT_LINGER_NANOS);
        send();
        assertThat(longLinger.dueNanos(lane)).isEqualTo(2 * LingerPolicy.MAX_IN_FLIGHT_LINGER_NANOS);
    }

    @Test
    void nothingIsDueWhileTheLaneIsFull() {
        for (int i = 0; i < 4; i++) {
            send();
        }

        assertThat(policy.dueNanos(lane)).isEqualTo(NEVER);
    }

    private ProducerBatch send() {
        ProducerBatch batch = new ProducerBatch(
                new RecordBatchBuilder(CompressionCodec.NONE, BATCH_BYTES), List.of(new NoCallback()), 0, 0);
        lane.begin(new ProducerIdentity(1, (short) 0));
        lane.add(batch);
        lane.nextToSend(BATCH_BYTES);
        return batch;
    }

    private record NoCallback() implements DeliveryCallback {
        @Override
        public void appended(long offset, boolean duplicate) {}

        @Override
        public void failed(Failure failure) {}
    }
}
