package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

class ProgressTimeoutTest {
    private static final long TIMEOUT_SECONDS = 60;

    @Test
    void anIdleProcessIsStuckAfterOneTimeout() {
        assertThat(expiry(second -> 0, second -> 5_000 + 10 * second)).isEqualTo(TIMEOUT_SECONDS + 1);
    }

    @Test
    void milestonesExtendTheWaitWithoutLimit() {
        assertThat(expiry(second -> Math.min(100, second / 50), second -> 0)).isEqualTo(5_000 + TIMEOUT_SECONDS + 1);
    }

    @Test
    void aStarvedProcessIsAwaitedUntilItStopsWorking() {
        assertThat(expiry(second -> 0, second -> 50 * Math.min(300, second))).isEqualTo(300 + TIMEOUT_SECONDS + 1);
    }

    @Test
    void aSpinningProcessIsStuckInTheEnd() {
        assertThat(expiry(second -> 0, second -> 1_000 * second))
                .isEqualTo(ProgressTimeout.MAX_TIMEOUTS * TIMEOUT_SECONDS + 1);
    }

    @Test
    void activityExtendsTheWaitOnlyUpToTheLimit() {
        var timeout = new ProgressTimeout(Duration.ofSeconds(TIMEOUT_SECONDS));
        long limit = ProgressTimeout.MAX_TIMEOUTS * TIMEOUT_SECONDS;
        for (long second = 0; second <= limit + 1; second++) {
            long nowNanos = Duration.ofSeconds(second).toNanos();
            timeout.recordActivity(nowNanos);
            assertThat(timeout.hasExpired(0, Duration.ZERO, nowNanos)).isEqualTo(second > limit);
        }
    }

    /** Observes a process every second, and returns the second at which the timeout expires. */
    private static long expiry(LongUnaryOperator milestones, LongUnaryOperator cpuMs) {
        var timeout = new ProgressTimeout(Duration.ofSeconds(TIMEOUT_SECONDS));
        long second = 0;
        while (second < 10_000
                && !timeout.hasExpired(
                        milestones.applyAsLong(second),
                        Duration.ofMillis(cpuMs.applyAsLong(second)),
                        Duration.ofSeconds(second).toNanos())) {
            second++;
        }
        return second;
    }
}
