package io.raftlog.partition;

import java.util.function.LongSupplier;

/**
 * Decides how long a leader delays its next Raft entry.
 *
 * <p>Normally there is no delay. If entries take several times longer than on an idle machine, partitions are competing
 * for CPU or disk. Proposing immediately then produces many small entries, each with the same fixed cost on every
 * replica. A delay batches more records into each entry and frees resources for other partitions, which saves more time
 * than the delay costs.
 *
 * <p>Only busy partitions are delayed. A quiet partition has few records to batch, and benefits from the delays of the
 * busy ones.
 *
 * <p>Not thread-safe.
 */
final class ProposalPacer {
    /** After an entry smaller than this, the next entry is never delayed, because the partition is not busy. */
    static final int MIN_PACED_BYTES = 16 << 10;

    /** A pause ends early once this many bytes are waiting, because larger entries are no more efficient. */
    static final int FULL_ENTRY_BYTES = 256 << 10;

    static final long MAX_DELAY_NANOS = 100_000_000;

    /** Number of entries that are measured before the first pause. */
    private static final int WARMUP_ENTRIES = 16;
    /** The leader pauses if entries take more than this multiple of the shortest recorded duration. */
    private static final int SLOWDOWN_THRESHOLD = 2;
    /**
     * The pause grows by this many nanoseconds for each nanosecond that an average entry takes beyond the slowdown
     * threshold.
     */
    private static final int DELAY_FACTOR = 8;

    private static final int AVERAGE_WINDOW = 8;
    /**
     * The recorded minimum duration grows by a factor of {@code 1 + 1 / MIN_DECAY} per entry, so that it adapts when
     * the machine or the load changes.
     */
    private static final int MIN_DECAY = 1024;

    private final LongSupplier nanoTime;
    private int entries;
    private long minNanos;
    private long averageNanos;
    private long startNanos;
    private int entryBytes;
    private long delayUntil;

    /** @param nanoTime as {@link System#nanoTime} */
    ProposalPacer(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.delayUntil = nanoTime.getAsLong();
    }

    /**
     * Starts timing an entry that is being proposed.
     *
     * @param bytes size of the entry
     */
    void begin(int bytes) {
        startNanos = nanoTime.getAsLong();
        entryBytes = bytes;
    }

    /** Records that the entry in flight was applied, and starts a pause if one is due. */
    void settled() {
        long now = nanoTime.getAsLong();
        long elapsed = now - startNanos;
        minNanos = entries == 0 ? elapsed : Math.min(elapsed, minNanos + minNanos / MIN_DECAY);
        averageNanos = entries == 0 ? elapsed : averageNanos + (elapsed - averageNanos) / AVERAGE_WINDOW;
        entries = Math.min(WARMUP_ENTRIES, entries + 1);
        delayUntil = entries < WARMUP_ENTRIES || entryBytes < MIN_PACED_BYTES ? now : now + delay();
    }

    private long delay() {
        long excess = Math.max(0, averageNanos - SLOWDOWN_THRESHOLD * minNanos);
        return Math.min(DELAY_FACTOR * excess, Math.min(2 * averageNanos, MAX_DELAY_NANOS));
    }

    /**
     * Nanoseconds until the next entry may be proposed; 0 if it may be now.
     *
     * @param waitingBytes the total size of the batches that wait for the next entry
     */
    long delayNanos(int waitingBytes) {
        return waitingBytes >= FULL_ENTRY_BYTES ? 0 : Math.max(0, delayUntil - nanoTime.getAsLong());
    }
}
