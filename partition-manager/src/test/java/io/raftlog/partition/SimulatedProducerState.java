package io.raftlog.partition;

import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.raft.EntryPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The real state and producer expiration of a partition, without its files and its Raft group. */
public final class SimulatedProducerState {
    private static final Duration EXPIRATION = Duration.ofDays(1);

    private AppliedCommands applied = AppliedCommands.none();
    private ProducerExpiration expiration = new ProducerExpiration();
    private long index;

    public void appendFirstBatch(long producerId, String owner) {
        apply(new AppendBatches(
                1, applied.nextOffset(), List.of(firstBatch(producerId).ownedBy(owner))));
    }

    public boolean deduplicatesFirstBatch(long producerId) {
        ProducerSequence producer = applied.producer(producerId);
        return producer != null && producer.admit(firstBatch(producerId)) instanceof Admission.Duplicate;
    }

    public void expire(long nowNanos, double pressure) {
        expiration.sample(nowNanos, applied.nextOffset(), EXPIRATION);
        expiration
                .due(nowNanos, applied, EXPIRATION, pressure)
                .ifPresent(offset -> apply(new ForgetProducers(1, offset)));
    }

    public void restart() {
        applied = AppliedCommands.upTo(PartitionCheckpointCodec.decode(
                PartitionCheckpointCodec.encode(applied.checkpoint().orElseThrow())));
        expiration = new ProducerExpiration();
    }

    public Map<String, Long> heapBytes() {
        return applied.producerBytes();
    }

    private static BatchMeta firstBatch(long producerId) {
        return new BatchMeta(69, 1, 0, 1_800_000_000_000L, producerId, (short) 0, 0);
    }

    private void apply(PartitionLogCommand command) {
        applied.apply(new EntryPosition(1, index++), command);
    }
}
