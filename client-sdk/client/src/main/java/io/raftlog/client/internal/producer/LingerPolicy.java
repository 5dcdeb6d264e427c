package io.raftlog.client.internal.producer;

/**
 * Decides when a batch that is not full is sent.
 *
 * <p>A leader replicates one Raft entry per partition at a time, so small batches sent in the meantime would only queue
 * at the leader. While batches of a partition are in flight, the producer therefore accumulates records into a larger
 * batch.
 *
 * <p>Immutable.
 *
 * @param lingerNanos the linger time while no batch is in flight
 * @param neverNanos a linger time so long that it never elapses; it stands for "do not send yet"
 */
record LingerPolicy(long lingerNanos, long neverNanos) {
    /**
     * The linger time while batches are in flight. Without this bound, a distant client would linger for a whole
     * network round trip, even if the leader is idle.
     */
    static final long MAX_IN_FLIGHT_LINGER_NANOS = 5_000_000;

    /** Returns the age at which the open batch is sent even if it is not full. */
    long dueNanos(PartitionLane lane) {
        if (!lane.hasRoom()) {
            // The partition cannot take another batch in flight now, so keep this batch open to accept more records.
            return neverNanos;
        }
        return lane.isEmpty() ? lingerNanos : Math.max(lingerNanos, MAX_IN_FLIGHT_LINGER_NANOS);
    }
}
