package io.raftlog.broker.api;

import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the batches that wait for a quorum, and pushes back on SDK producers, per node and per partition. Rejecting
 * their batches with BUSY is safe, because the producers back off and the sequence numbers preserve the order.
 *
 * <p>The memory itself is part of {@link io.raftlog.budget.NodeBudgets#requests}. Thread-safe.
 */
public final class InFlightLimit {
    /** Keeps one slow partition from using the whole node's budget. */
    private static final long MAX_PARTITION_BYTES = 16 << 20;

    private final long maxNodeBytes;
    private final AtomicLong unacknowledged = new AtomicLong();
    private final Map<PartitionId, Long> partitions = new HashMap<>();

    private long reservedBytes;

    public InFlightLimit(long maxNodeBytes) {
        this.maxNodeBytes = maxNodeBytes;
    }

    /**
     * Adds an admitted batch, from an SDK or a Kafka client, to the node's unacknowledged bytes. When the batch
     * completes, call this again with the negated size.
     */
    void add(long bytes) {
        unacknowledged.addAndGet(bytes);
    }

    long usedBytes() {
        return unacknowledged.get();
    }

    boolean isHalfUsed() {
        return usedBytes() > maxNodeBytes / 2;
    }

    /**
     * Reserves {@code bytes}, or returns a BUSY refusal. If no bytes are currently reserved, even an amount above the
     * limit is granted.
     */
    synchronized Optional<Refusal> tryAcquire(PartitionId partition, long bytes) {
        long pending = partitions.getOrDefault(partition, 0L);
        if (pending > 0 && pending + bytes > MAX_PARTITION_BYTES) {
            return Optional.of(Refusal.of(
                    ErrorCode.BUSY,
                    pending + " bytes are waiting to be replicated, the limit is " + MAX_PARTITION_BYTES));
        }
        if (reservedBytes > 0 && reservedBytes + bytes > maxNodeBytes) {
            return Optional.of(new Refusal(
                    ErrorCode.BUSY,
                    "this node has reached its limit of in-flight produce bytes",
                    "try again shortly; the limit is max.in.flight.bytes"));
        }
        reservedBytes += bytes;
        partitions.put(partition, pending + bytes);
        return Optional.empty();
    }

    synchronized void release(PartitionId partition, long bytes) {
        reservedBytes -= bytes;
        partitions.computeIfPresent(partition, (id, pending) -> pending == bytes ? null : pending - bytes);
    }
}
