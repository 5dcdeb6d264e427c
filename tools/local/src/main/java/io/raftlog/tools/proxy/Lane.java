package io.raftlog.tools.proxy;

import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One direction of the link between two nodes. The lane's {@link LinkCondition} applies to all connections between
 * these nodes.
 *
 * <p>Confined to the event loop, except for {@link #affectedBytes()}.
 */
final class Lane {
    private final Random random;
    private final AtomicLong affectedBytes = new AtomicLong();
    private LinkCondition condition = LinkCondition.NORMAL;

    Lane(long seed) {
        random = new Random(seed);
    }

    LinkCondition condition() {
        return condition;
    }

    void set(LinkCondition next) {
        condition = next;
    }

    boolean isOpen() {
        return condition.state() == LinkState.OPEN;
    }

    /** Returns the delivery time for bytes that are received at {@code nowNanos}. */
    long dueNanos(long nowNanos) {
        long jitter = condition.jitter().toNanos();
        return nowNanos + condition.delay().toNanos() + (jitter == 0 ? 0 : (long) (random.nextDouble() * jitter));
    }

    /** Counts bytes that were held, delayed or lost. */
    void recordAffected(long bytes) {
        affectedBytes.addAndGet(bytes);
    }

    /** The number of bytes that were held, delayed or lost so far. Thread-safe. */
    long affectedBytes() {
        return affectedBytes.get();
    }
}
