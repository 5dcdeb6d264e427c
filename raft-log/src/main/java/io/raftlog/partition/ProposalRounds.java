package io.raftlog.partition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;

/**
 * Groups the Raft entries of a node's busy partitions into rounds, while the node has no CPU time to spare.
 *
 * <p>An entry has a fixed cost on every replica. Partitions that propose as soon as they can spend all CPU time on small
 * entries. So a partition with a backlog waits for the next round. Its entries grow, and those of one round share socket writes
 * and fsyncs. A round begins by time alone, so a slow group holds up no other.
 *
 * <p>The delay is a multiple of the time that an entry takes. It grows while the CPUs are saturated and shrinks otherwise, so it
 * settles where they are just not saturated. A slow disk or a distant follower causes no delay.
 *
 * <p>Thread-safe.
 */
public final class ProposalRounds {
    /** Never delays a partition. */
    public static final ProposalRounds NONE = new ProposalRounds(() -> false, () -> 0, (round, nanos) -> {});

    static final double MAX_FACTOR = 3;
    /** A longer entry counts as this long, so that a stalled group does not delay the others. */
    static final long MAX_ENTRY_NANOS = 100_000_000;

    /** The factor changes by 1 in this time. */
    private static final long RAMP_NANOS = 1_000_000_000;

    private static final int AVERAGE_WINDOW = 16;

    private final BooleanSupplier saturated;
    private final LongSupplier nanoTime;
    private final ObjLongConsumer<Runnable> scheduler;

    @GuardedBy("this")
    private List<Runnable> next = new ArrayList<>();

    @GuardedBy("this")
    private long averageNanos;

    @GuardedBy("this")
    private double factor;

    @GuardedBy("this")
    private long adjustedNanos;

    /**
     * @param saturated whether the node lacks CPU time; must not block
     * @param scheduler runs a round on another thread, after a delay in nanoseconds
     */
    public ProposalRounds(BooleanSupplier saturated, LongSupplier nanoTime, ObjLongConsumer<Runnable> scheduler) {
        this.saturated = saturated;
        this.nanoTime = nanoTime;
        this.scheduler = scheduler;
        this.adjustedNanos = nanoTime.getAsLong();
    }

    long nanoTime() {
        return nanoTime.getAsLong();
    }

    /**
     * Adds a partition with a backlog to the next round. Returns false if it should propose at once instead.
     *
     * @param proposedNanos the {@link #nanoTime} at which the partition proposed the entry that has just been committed
     * @param propose run once, when the round begins; must neither block nor throw
     */
    synchronized boolean join(long proposedNanos, Runnable propose) {
        long now = nanoTime();
        averageNanos += (Math.min(now - proposedNanos, MAX_ENTRY_NANOS) - averageNanos) / AVERAGE_WINDOW;
        // A long gap means that no partition had a backlog.
        double step = (double) (now - adjustedNanos) / RAMP_NANOS;
        factor = Math.max(0, Math.min(MAX_FACTOR, factor + (saturated.getAsBoolean() && step < 1 ? step : -step)));
        adjustedNanos = now;
        if (factor == 0) {
            return false;
        }
        next.add(propose);
        if (next.size() == 1) {
            scheduler.accept(this::begin, (long) (factor * averageNanos));
        }
        return true;
    }

    private void begin() {
        List<Runnable> round;
        synchronized (this) {
            round = next;
            next = new ArrayList<>();
        }
        round.forEach(Runnable::run);
    }
}
