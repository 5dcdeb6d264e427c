package io.raftlog.tools.console.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftlog.tools.console.faults.AckTimeline.Bucket;
import io.raftlog.tools.console.faults.AckTimeline.Event;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class AckTimelineTest {
    private final AckTimeline timeline = new AckTimeline();

    @Test
    void anotherPartitionDoesNotHideAPause() {
        for (long atMs = 0; atMs <= 4_000; atMs += 10) {
            timeline.acknowledged(1, atMs);
            if (atMs <= 2_000 || atMs >= 2_400) {
                timeline.acknowledged(0, atMs);
            }
        }
        timeline.mark("node 1 down", 2_100);

        assertThat(timeline.snapshot(4_000).longestPause()).isEqualTo(Duration.ofMillis(400));
    }

    @Test
    void aPauseBelongsToTheEventAtWhichItBegan() {
        steady(0, 0, 2_000);
        timeline.mark("node 1 down", 2_100);
        timeline.mark("node 1 started", 5_000);
        steady(0, 7_000, 8_000);

        assertThat(timeline.snapshot(8_000).events())
                .extracting(Event::label, event -> event.pause().toMillis())
                .containsExactly(tuple("node 1 down", 5_000L), tuple("node 1 started", 10L));
    }

    @Test
    void aPauseBeforeTheFirstEventIsNotTheLongestPause() {
        timeline.acknowledged(0, 0);
        steady(0, 900, 3_000);
        timeline.mark("node 1 paused", 2_500);

        assertThat(timeline.snapshot(3_000).longestPause()).isEqualTo(Duration.ofMillis(10));
    }

    @Test
    void aPauseThatHasNotEndedCountsUntilTheWriterEnds() {
        steady(0, 0, 1_000);
        timeline.mark("node 1 down", 1_100);

        assertThat(timeline.snapshot(3_000).currentPause()).isEqualTo(Duration.ofSeconds(2));
        assertThat(timeline.snapshot(3_000).longestPause()).isEqualTo(Duration.ofSeconds(2));

        timeline.end(4_000);

        assertThat(timeline.snapshot(9_000).currentPause()).isZero();
        assertThat(timeline.snapshot(9_000).longestPause()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void theRateLeavesOutTheIntervalThatHasNotEnded() {
        steady(0, 0, 600);

        assertThat(timeline.snapshot(600).acknowledged()).isEqualTo(61);
        assertThat(timeline.snapshot(600).buckets())
                .extracting(Bucket::perSecond)
                .containsExactly(100.0, 100.0);
    }

    /** Acknowledges a record every 10 ms. Both ends are inclusive. */
    private void steady(int partition, long fromMs, long toMs) {
        for (long atMs = fromMs; atMs <= toMs; atMs += 10) {
            timeline.acknowledged(partition, atMs);
        }
    }
}
