package io.raftlog.raft.simulation;

import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * All random decisions of one run. Each seed has a speed of its own for threads, disks and the network, because a race needs one of them to
 * be slower than another.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
final class Chance {
    static final long MICROSECOND = 1_000;
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1_000_000_000;

    final RandomGenerator random;

    /** For ids. A class that takes one in its initializer does so only in the first run, which must not change that schedule. */
    final RandomGenerator ids;

    private final long maxTaskNanos;
    private final long maxFrameNanos;
    private final long maxForceNanos;
    private final long maxStallNanos;
    private final int framesPerStall;
    private final long maxFaultNanos;
    private boolean healed;

    Chance(long seed) {
        var source = new SplittableRandom(seed);
        this.ids = source.split();
        this.random = source;
        this.maxTaskNanos = nanos(10 * MICROSECOND, 5 * MILLISECOND);
        this.maxFrameNanos = nanos(200 * MICROSECOND, 50 * MILLISECOND);
        this.maxForceNanos = nanos(200 * MICROSECOND, 200 * MILLISECOND);
        this.maxStallNanos = nanos(4 * MILLISECOND, 50 * MILLISECOND);
        this.framesPerStall = among(List.of(2, 4, 20));
        this.maxFaultNanos = among(List.of(100 * MILLISECOND, 600 * MILLISECOND, 4 * SECOND));
    }

    /** Ends the long delays. */
    void heal() {
        healed = true;
    }

    /** The time until a thread gets a processor. */
    long taskNanos() {
        return delay(MICROSECOND, maxTaskNanos);
    }

    long frameNanos() {
        return delay(50 * MICROSECOND, maxFrameNanos);
    }

    long forceNanos() {
        return delay(100 * MICROSECOND, maxForceNanos);
    }

    /** The time for which a loop serves others before it handles a frame; often 0. */
    long stallNanos() {
        return oneIn(framesPerStall) ? delay(500 * MICROSECOND, maxStallNanos) : 0;
    }

    /** How long a fault lasts. With long ones alone, the group would hardly ever be healthy when the next one strikes. */
    long faultNanos() {
        return nanos(20 * MILLISECOND, maxFaultNanos);
    }

    private long delay(long min, long max) {
        return nanos(min, healed ? Math.min(max, MILLISECOND) : max);
    }

    /** Returns a duration whose orders of magnitude are all about equally likely. */
    long nanos(long min, long max) {
        long bound = min << random.nextInt(1, Long.SIZE + 1 - Long.numberOfLeadingZeros(max / min));
        return random.nextLong(bound / 2, Math.min(bound, max) + 1);
    }

    boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    <T> T among(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
