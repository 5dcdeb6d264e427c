package io.raftlog.client.internal.routing;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Exponential backoff with 25% jitter. The first retry is immediate, and the delay then doubles from 10 ms up to 200
 * ms.
 *
 * <p>Confined to one thread.
 */
public final class Backoff {
    private static final long INITIAL_NANOS = Duration.ofMillis(10).toNanos();
    private static final long MAX_NANOS = Duration.ofMillis(200).toNanos();
    /**
     * The backoff step at which the delay of a leader search stops doubling for a while. The delay stays at 40 ms for
     * about a second before it grows again.
     */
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
     * Creates the backoff for a leader search. The delay stays at 40 ms for about a second before it grows further. An
     * election normally ends within that second, so the new leader is found quickly.
     */
    static Backoff ofSearch(RandomGenerator random) {
        return new Backoff(random, PLATEAU_ATTEMPTS);
    }

    /** Counts a failure and returns the delay before the next attempt. */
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
