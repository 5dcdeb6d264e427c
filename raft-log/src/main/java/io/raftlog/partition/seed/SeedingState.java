package io.raftlog.partition.seed;

import io.raftlog.raft.EntryPosition;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides what to do each time a replica requests its seed. The replica repeats the request until the seed is ready,
 * and may name a different leader or required entry each time. The caller supplies the current time.
 *
 * <p>Not thread-safe.
 */
final class SeedingState {
    /**
     * A download is abandoned after this time without a request. Requests stop when the replica has caught up from the
     * Raft log, or when the group has no leader.
     */
    static final long ABANDONED_AFTER_NANOS = 30_000_000_000L;

    private static final long INITIAL_BACKOFF_NANOS = 500_000_000L;
    private static final long MAX_BACKOFF_NANOS = 10_000_000_000L;

    private boolean running;
    private @Nullable EntryPosition complete;
    private long lastRequestNanos;
    private long retryAtNanos;
    private long backoffNanos = INITIAL_BACKOFF_NANOS;
    private boolean backingOff;

    /** The action that the caller must take. */
    enum Step {
        /** Start an attempt. */
        START,
        /** Do nothing yet: an attempt is in progress, or has just failed. */
        WAIT,
        /** Install the seed, which is complete and recent enough. */
        INSTALL
    }

    /** @param atLeastIndex the seed must include the Raft entries up to this index */
    Step onRequest(long now, long atLeastIndex) {
        lastRequestNanos = now;
        if (running) {
            return Step.WAIT;
        }
        if (complete != null && complete.index() >= atLeastIndex) {
            return Step.INSTALL;
        }
        if (backingOff && now - retryAtNanos < 0) {
            return Step.WAIT;
        }
        complete = null;
        running = true;
        return Step.START;
    }

    void completed(EntryPosition position) {
        running = false;
        complete = position;
        backingOff = false;
        backoffNanos = INITIAL_BACKOFF_NANOS;
    }

    /** Delays the next attempt with exponential backoff. */
    void failed(long now) {
        running = false;
        backingOff = true;
        retryAtNanos = now + backoffNanos;
        backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
    }

    void installed() {
        complete = null;
    }

    Optional<EntryPosition> complete() {
        return Optional.ofNullable(complete);
    }

    /** Whether the seed was requested recently. */
    boolean wanted(long now) {
        return now - lastRequestNanos < ABANDONED_AFTER_NANOS;
    }
}
