package io.raftlog.partition.seed;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Keeps entries of a Raft log from being purged while another node downloads the state before them. Without these
 * entries that node could not catch up through the Raft log afterwards, and would need one seed after another. A hold
 * expires some time after its last use: the other node needs time to start following, but may also be dead.
 *
 * <p>Thread-safe.
 */
public final class RaftLogHolds {
    private static final Duration EXPIRY = Duration.ofMinutes(1);

    private final LongSupplier nanoTime;
    private final Set<Hold> holds = ConcurrentHashMap.newKeySet();

    /** The hold of one seed. */
    public final class Hold implements AutoCloseable {
        private final long index;
        private volatile long lastUsedNanos;

        private Hold(long index) {
            this.index = index;
            this.lastUsedNanos = nanoTime.getAsLong();
        }

        /** Restarts the time until the hold expires. */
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

    /** Holds the entries after {@code index}. */
    public Hold hold(long index) {
        var hold = new Hold(index);
        holds.add(hold);
        return hold;
    }

    /** The last entry that may be purged, inclusive, if {@code index} is the limit without any holds. */
    public long purgeable(long index) {
        long now = nanoTime.getAsLong();
        holds.removeIf(hold -> now - hold.lastUsedNanos > EXPIRY.toNanos());
        return holds.stream().mapToLong(hold -> hold.index).reduce(index, Math::min);
    }
}
