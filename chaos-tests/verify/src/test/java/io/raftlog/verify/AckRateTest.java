package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AckRateTest {
    private static final long BEGAN = 7_000;
    private static final long SECOND = 1_000_000_000;

    private final AckRate ackRate = new AckRate(BEGAN);

    @Test
    void acknowledgementsAreCountedPerSecond() {
        ackRate.acknowledged(BEGAN + 1);
        ackRate.acknowledged(BEGAN + SECOND - 1);
        ackRate.unknownOutcome(BEGAN + 2 * SECOND);

        assertThat(ackRate.seconds())
                .containsExactly(new AckRate.Second(2, 0), new AckRate.Second(0, 0), new AckRate.Second(0, 1));
    }

    @Test
    void theLongestGapIsBetweenTwoAcknowledgementsAndBeginsWithTheFirst() {
        ackRate.acknowledged(BEGAN + 5 * SECOND);
        ackRate.acknowledged(BEGAN + 6 * SECOND);
        ackRate.acknowledged(BEGAN + 9 * SECOND);
        ackRate.acknowledged(BEGAN + 10 * SECOND);

        assertThat(ackRate.longestGap()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void withoutFurtherAcknowledgementsTheGapEndsAtTheLastFailedSend() {
        ackRate.acknowledged(BEGAN + SECOND);
        ackRate.acknowledged(BEGAN + 2 * SECOND);
        ackRate.unacknowledged(BEGAN + 5 * SECOND);
        ackRate.unacknowledged(BEGAN + 9 * SECOND);

        assertThat(ackRate.longestGap()).isEqualTo(Duration.ofSeconds(7));
    }

    @Test
    void aGapLastsUntilTheNextAcknowledgement() {
        ackRate.acknowledged(BEGAN + SECOND);
        ackRate.unacknowledged(BEGAN + 2 * SECOND);
        ackRate.acknowledged(BEGAN + 4 * SECOND);

        assertThat(ackRate.longestGap()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void oneAcknowledgementHasNoGap() {
        ackRate.acknowledged(BEGAN + SECOND);

        assertThat(ackRate.longestGap()).isZero();
    }
}
