package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ActivityTest {
    private static final Duration SHORT = Duration.ofSeconds(10);
    private static final Duration LONG = Duration.ofMinutes(30);

    @Test
    void anIdleWorkloadIsReportedInAnyRun() {
        assertThat(new Activity().require("rounds").shortfalls(SHORT)).containsExactly("0 rounds, fewer than 1");
    }

    @Test
    void aLongerRunRequiresMoreActivity() {
        Activity activity = new Activity().require("rounds").requireEvery(Duration.ofMinutes(12), "deleted");

        activity.add("rounds", 2);

        assertThat(activity.shortfalls(SHORT)).isEmpty();
        assertThat(activity.shortfalls(LONG)).containsExactly("2 rounds, fewer than 10", "0 deleted, fewer than 2");
    }
}
