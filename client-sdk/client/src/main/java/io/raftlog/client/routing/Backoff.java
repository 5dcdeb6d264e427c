package io.raftlog.client.routing;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Exponential backoff: the first retry at once, then doubling from 10 ms to 200 ms, with 25% jitter.
 *
 * <p>Confined to one thread.
 */
public final class Backoff {
    private static final long INITIAL_NANOS = Duration.ofMillis(10).toNanos();
    private static final long MAX_NANOS = Duration.ofMillis(200).toNanos();
    /** A leader search stays at this step for about a second. */
    private static final int PLATEAU_STEP = 3;

    private static final int PLATEAU_ATTEMPTS = 25;

    private final RandomGenerator random;
    private final int plateauAttempts;
    private int failures;

    public Backoff(RandomGenerator random) {
        this(random, 0);
    }

    private Backoff(RandomGenerator random, int plateauAttempts) {
        this.random = random;
        this.plateauAttempts = plateauAttempts;
    }

    /**
     * For the search for a new leader, which normally takes some tenths of a second: delays stay at 40 ms for about a
     * second before they grow further.
     */
    static Backoff ofSearch(RandomGenerator random) {
        return new Backoff(random, PLATEAU_ATTEMPTS);
    }

    /** The delay after one more failure. */
    public long nextNanos() {
        int exponent = failures++ - 1;
        if (exponent < 0) {
            return 0;
        }
        if (exponent >= PLATEAU_STEP && plateauAttempts > 0) {
            exponent = Math.max(PLATEAU_STEP - 1, exponent - plateauAttempts);
        }
        long delay = Math.min(MAX_NANOS, INITIAL_NANOS << Math.min(exponent, 10));
        return (long) (delay * (0.75 + 0.5 * random.nextDouble()));
    }

    public void reset() {
        failures = 0;
    }
}
