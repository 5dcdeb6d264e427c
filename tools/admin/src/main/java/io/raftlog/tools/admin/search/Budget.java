package io.raftlog.tools.admin.search;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Counts the bytes and the time that one search uses.
 *
 * <p>Confined to one thread.
 */
final class Budget {
    private static final int OVERDRAFT_FACTOR = 5;

    private final long maxBytes;
    private final long maxNanos;
    private final LongSupplier nanoTime;
    private final long startNanos;
    private long scannedBytes;
    private long heldBytes;

    /** @param maxBytes limits both the decompressed bytes that are scanned, and the bytes of the matches in memory */
    Budget(long maxBytes, Duration maxTime, LongSupplier nanoTime) {
        this.maxBytes = maxBytes;
        this.maxNanos = maxTime.toNanos();
        this.nanoTime = nanoTime;
        this.startNanos = nanoTime.getAsLong();
    }

    long maxBytes() {
        return maxBytes;
    }

    long scannedBytes() {
        return scannedBytes;
    }

    void scanned(long bytes) {
        scannedBytes += bytes;
    }

    void held(long bytes) {
        heldBytes += bytes;
    }

    boolean isSpent() {
        return Math.max(scannedBytes, heldBytes) >= maxBytes || elapsedNanos() >= maxNanos;
    }

    /**
     * Whether even the first read of a partition is too much. That read may exceed a spent budget, because a merge
     * needs one timestamp from every partition.
     */
    boolean isOverdrawn() {
        return heldBytes >= maxBytes || elapsedNanos() >= OVERDRAFT_FACTOR * maxNanos;
    }

    private long elapsedNanos() {
        return nanoTime.getAsLong() - startNanos;
    }
}
