package io.raftlog.record;

import java.time.Duration;

/** Arithmetic of producer sequences, which count records from 0 to {@link Integer#MAX_VALUE} and then wrap to 0. */
public final class Sequences {
    /**
     * How many of a producer's latest batches a partition remembers for deduplication. This is also the limit on the
     * producer's batches in flight. Kafka remembers five. The limit is higher here so that more batches can share a
     * Raft entry.
     */
    public static final int REMEMBERED_BATCHES = 16;

    /**
     * The minimum time for which a partition keeps the state of an idle producer. A producer must not retry a batch
     * after this time, because the partition would accept it as the first batch of a new producer.
     */
    public static final Duration MIN_PRODUCER_EXPIRATION = Duration.ofMinutes(10);

    /** Adds {@code records}, which must not be negative, to {@code sequence}. The result wraps around to 0. */
    public static int plus(int sequence, int records) {
        return (sequence + records) & Integer.MAX_VALUE;
    }

    private Sequences() {}
}
