package io.raftlog.common;

import java.time.Duration;

/** Validates the range of duration settings. */
public final class Durations {
    /** The longest duration allowed. Far larger values would overflow when deadlines are computed in nanoseconds. */
    private static final Duration MAX = Duration.ofDays(365);

    private Durations() {}

    public static Duration requirePositive(String name, Duration value) {
        if (value.isZero()) {
            throw new IllegalArgumentException(name + " is zero; it must be positive");
        }
        return requireNotNegative(name, value);
    }

    public static Duration requireNotNegative(String name, Duration value) {
        if (value.isNegative() || value.compareTo(MAX) > 0) {
            throw new IllegalArgumentException(name + " " + value + " is not between 0 and " + MAX.toDays() + "d");
        }
        return value;
    }
}
