package io.raftlog.log;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.raftlog.common.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ThrottleTest {
    private long now = 1L << 50;
    private final Throttle throttle = new Throttle(1_000_000, () -> now);

    @Test
    void severalThreadsTogetherStayBelowTheRate() {
        long begin = now;
        for (int i = 0; i < 1_000; i++) {
            now += throttle.reserve(3_000);
        }

        assertThat((double) (now - begin)).isCloseTo(3e9, within(6e7));
    }

    @Test
    void theBurstAfterAnIdlePeriodIsLimited() {
        throttle.reserve(1_000);
        now += Duration.ofHours(1).toNanos();
        long begin = now;

        for (int i = 0; i < 1_000; i++) {
            now += throttle.reserve(1_000);
        }

        assertThat((double) (now - begin)).isCloseTo(1e9, within(6e7));
    }

    @Test
    void aWaitingThreadCanBeInterrupted() throws Exception {
        throttle.reserve(1L << 40);
        var allowed = new CompletableFuture<Boolean>();
        Thread waiting = DaemonThreads.start("waiting", () -> allowed.complete(throttle.acquire(1)));
        await().until(() -> waiting.getState() == Thread.State.TIMED_WAITING);

        waiting.interrupt();

        assertThat(allowed.get(60, TimeUnit.SECONDS)).isFalse();
    }
}
