package io.raftlog.client.producer;

/**
 * Decides when a batch is sent although it is not full.
 *
 * A leader replicates one Raft entry per partition at a time. Small batches sent meanwhile would only wait at the
 * leader, each as a separate request. So while batches of a partition are in flight, the producer collects new records
 * into a larger batch instead.
 *
 * <p>Immutable.
 *
 * @param lingerNanos how long records wait for others if nothing is in flight
 * @param neverNanos an age that no batch reaches, used to mean "do not send yet"
 */
record LingerPolicy(long lingerNanos, long neverNanos) {
    /**
     * The linger time while batches are in flight. It bounds the added latency for distant clients, whose round trips
     * are long although the leader is idle.
     */
    static final long MAX_IN_FLIGHT_LINGER_NANOS = 5_000_000;

    /** The age at which a batch is sent although it is not full. */
    long dueNanos(PartitionLane lane) {
        if (!lane.hasRoom()) {
            // A closed batch would only wait in the lane, where no record can be added to it.
            return neverNanos;
        }
        return lane.isEmpty() ? lingerNanos : Math.max(lingerNanos, MAX_IN_FLIGHT_LINGER_NANOS);
    }
}
