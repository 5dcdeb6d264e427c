package io.raftlog.partition.seed;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * While another node downloads a seed, prevents the Raft log entries after that seed from being purged. Otherwise the
 * receiver could not catch up from the Raft log afterwards, and would need another seed. A hold expires a minute after
 * its last use, so that a dead receiver cannot block purging.
 *
 * <p>Thread-safe.
 */
public final class RaftLogHolds {
    private static final Duration EXPIRY = Duration.ofMinutes(1);

    private final LongSupplier nanoTime;
    private final Set<Hold> holds = ConcurrentHashMap.newKeySet();

    /** The hold for one seed transfer. */
    public final class Hold implements AutoCloseable {
        private final long index;
        private volatile long lastUsedNanos;

        private Hold(long index) {
            this.index = index;
            this.lastUsedNanos = nanoTime.getAsLong();
        }

        /** Resets the expiration timer of the hold. */
        void touch() {
            lastUsedNanos = nanoTime.getAsLong();
        }

        /**
         * Called when the transfer of the seed ends. The hold stays until it expires, which gives the receiver time to
         * get the following entries from the leader.
         */
        @Override
        public void close() {
            touch();
        }
    }

    /** @param nanoTime as {@link System#nanoTime} */
    public RaftLogHolds(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Prevents the entries after {@code index} from being purged. */
    public Hold hold(long index) {
        var hold = new Hold(index);
        holds.add(hold);
        return hold;
    }

    /** Returns the highest index that may be purged, inclusive: the minimum of {@code index} and all active holds. */
    public long purgeable(long index) {
        long now = nanoTime.getAsLong();
        holds.removeIf(hold -> now - hold.lastUsedNanos > EXPIRY.toNanos());
        return holds.stream().mapToLong(hold -> hold.index).reduce(index, Math::min);
    }
}
