package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AckRateTest {
    private static final long BEGAN = 7_000;
    private static final long SECOND = 1_000_000_000;

    private final AckRate pace = new AckRate(BEGAN);

    @Test
    void acknowledgementsAreCountedInTheSecondInWhichTheyCame() {
        pace.acknowledged(BEGAN + 1);
        pace.acknowledged(BEGAN + SECOND - 1);
        pace.doubtful(BEGAN + 2 * SECOND);

        assertThat(pace.seconds())
                .containsExactly(new AckRate.Second(2, 0), new AckRate.Second(0, 0), new AckRate.Second(0, 1));
    }

    @Test
    void theLongestGapIsBetweenTwoAcknowledgementsAndBeginsWithTheFirst() {
        pace.acknowledged(BEGAN + 5 * SECOND);
        pace.acknowledged(BEGAN + 6 * SECOND);
        pace.acknowledged(BEGAN + 9 * SECOND);
        pace.acknowledged(BEGAN + 10 * SECOND);

        assertThat(pace.longestGap()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void whatStopsForGoodHasAGapUpToTheLastSendThatEndedInVain() {
        pace.acknowledged(BEGAN + SECOND);
        pace.acknowledged(BEGAN + 2 * SECOND);
        pace.unacknowledged(BEGAN + 5 * SECOND);
        pace.unacknowledged(BEGAN + 9 * SECOND);

        assertThat(pace.longestGap()).isEqualTo(Duration.ofSeconds(7));
    }

    @Test
    void theGapGoesOnToTheNextAcknowledgement() {
        pace.acknowledged(BEGAN + SECOND);
        pace.unacknowledged(BEGAN + 2 * SECOND);
        pace.acknowledged(BEGAN + 4 * SECOND);

        assertThat(pace.longestGap()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void oneAcknowledgementHasNoGap() {
        pace.acknowledged(BEGAN + SECOND);

        assertThat(pace.longestGap()).isZero();
    }
}
