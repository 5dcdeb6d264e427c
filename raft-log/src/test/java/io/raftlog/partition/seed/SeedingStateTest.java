package io.raftlog.partition.seed;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.seed.SeedingState.Step;
import io.raftlog.raft.EntryPosition;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class SeedingStateTest {
    private final SeedingState state = new SeedingState();
    private long now = -5;

    private Step request(long atLeastIndex) {
        return state.onRequest(now, atLeastIndex);
    }

    private void advance(Duration time) {
        now += time.toNanos();
    }

    @Test
    void onlyOneAttemptRunsAtATime() {
        assertThat(request(10)).isEqualTo(Step.START);
        assertThat(request(10)).isEqualTo(Step.WAIT);

        state.completed(new EntryPosition(1, 12));

        assertThat(request(10)).isEqualTo(Step.INSTALL);
        assertThat(request(12)).isEqualTo(Step.INSTALL);
    }

    @Test
    void aSeedThatIsNoLongerRecentEnoughIsFollowedByAnother() {
        request(10);
        state.completed(new EntryPosition(1, 12));

        assertThat(request(13)).isEqualTo(Step.START);
        assertThat(request(5)).isEqualTo(Step.WAIT);
    }

    @Test
    void aSeedIsInstalledOnlyOnce() {
        request(10);
        state.completed(new EntryPosition(1, 12));
        state.installed();

        assertThat(request(10)).isEqualTo(Step.START);
    }

    @Test
    void theBackoffGrowsWithEachFailureUpToALimit() {
        Duration paused = Duration.ZERO;
        for (int attempt = 0; attempt < 10; attempt++) {
            assertThat(request(1)).isEqualTo(Step.START);
            state.failed(now);
            Duration pause = Duration.ZERO;
            while (request(1) == Step.WAIT) {
                advance(Duration.ofMillis(100));
                pause = pause.plusMillis(100);
            }
            state.failed(now);
            assertThat(pause).isGreaterThanOrEqualTo(paused).isLessThanOrEqualTo(Duration.ofSeconds(10));
            paused = pause;
            advance(Duration.ofSeconds(20));
        }
        assertThat(paused).isEqualTo(Duration.ofSeconds(10));
    }

    @Test
    void aSeedIsWantedAsLongAsItIsRequested() {
        request(1);
        advance(Duration.ofSeconds(29));
        assertThat(state.wanted(now)).isTrue();

        advance(Duration.ofSeconds(2));
        assertThat(state.wanted(now)).isFalse();

        request(1);
        assertThat(state.wanted(now)).isTrue();
    }
}
