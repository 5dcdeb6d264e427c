package io.raftlog.broker.listener.kafka;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The memory of all requests of Kafka clients, from their first bytes to their answers. If none is left, connections wait
 * for it, and their clients with them.
 *
 * <p>One request at a time may take more than there is, until it is answered. Without that, requests that have arrived in
 * part could hold all memory and wait for each other.
 *
 * <p>Thread-safe.
 */
final class RequestMemory {
    private final long capacity;
    private final Queue<Share> waiting = new ArrayDeque<>();
    private long taken;
    private @Nullable Share beyondCapacity;

    /** @param capacity in bytes; exceeded by at most one request */
    RequestMemory(long capacity) {
        this.capacity = capacity;
    }

    /** What one request has taken. Thread-safe. */
    final class Share {
        private int bytes;
        private int wanted;
        private Runnable granted = () -> {};

        /**
         * Takes {@code more} bytes, or waits for them.
         *
         * @param later runs once they are taken, on any thread, unless they were taken at once
         * @return whether they were taken at once
         */
        boolean take(int more, Runnable later) {
            synchronized (RequestMemory.this) {
                if (grant(this, more)) {
                    return true;
                }
                wanted = more;
                granted = later;
                waiting.add(this);
                return false;
            }
        }

        /** Gives all back and waits for nothing any more. Does nothing the second time. */
        void giveBack() {
            release(this).forEach(share -> share.granted.run());
        }
    }

    Share share() {
        return new Share();
    }

    synchronized long taken() {
        return taken;
    }

    /** Whether more than half is taken. */
    synchronized boolean isScarce() {
        return taken > capacity / 2;
    }

    /** Called under the lock. */
    private boolean grant(Share share, int more) {
        if (taken + more > capacity) {
            if (beyondCapacity != null && beyondCapacity != share) {
                return false;
            }
            beyondCapacity = share;
        }
        taken += more;
        share.bytes += more;
        return true;
    }

    /** @return those that waited and now have what they want; a small request may overtake a large one */
    private synchronized List<Share> release(Share share) {
        taken -= share.bytes;
        share.bytes = 0;
        if (beyondCapacity == share) {
            beyondCapacity = null;
        }
        waiting.remove(share);
        List<Share> served = new ArrayList<>();
        for (Iterator<Share> each = waiting.iterator(); each.hasNext(); ) {
            Share next = each.next();
            if (grant(next, next.wanted)) {
                each.remove();
                served.add(next);
            }
        }
        return served;
    }
}
