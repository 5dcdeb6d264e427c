package io.raftlog.tools.proxy;

import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The current condition of one direction, for all connections between the two nodes.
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
        return condition.passage() == Passage.OPEN;
    }

    /** When bytes that arrive now are due. */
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
