package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class LogEndHistoryProperties {
    private static final Duration MAX_IDLE_TIME = Duration.ofNanos(100);
    private static final Duration SPACING = Duration.ofNanos(7);

    @Property
    void theOffsetIsNeverTooHighAndAtMostOneSpacingOld(
            @ForAll @Size(max = 60) List<@IntRange(max = 20) Integer> later,
            @ForAll @IntRange(min = 1, max = 100) int idleTime,
            @ForAll @IntRange(max = 5) int growth) {
        LogEndHistory history = new LogEndHistory(MAX_IDLE_TIME, SPACING);
        List<long[]> all = new ArrayList<>();
        long now = 0;
        long end = 0;
        for (int step : later) {
            now += step;
            end += growth;
            long sampledAt = now;
            all.add(new long[] {now, end});
            history.add(now, end);

            OptionalLong found = history.idleBelow(now, Duration.ofNanos(idleTime));

            long oldEnough = all.stream()
                    .mapToLong(sample -> sample[0])
                    .filter(time -> time <= sampledAt - idleTime)
                    .max()
                    .orElse(-1);
            assertThat(found.orElse(-1))
                    .isLessThanOrEqualTo(endAt(all, oldEnough))
                    .isGreaterThanOrEqualTo(endAt(all, oldEnough - SPACING.toNanos()));
        }
    }

    /** The end offset in the last sample at or before {@code time}; -1 if there is no such sample. */
    private static long endAt(List<long[]> samples, long time) {
        return samples.stream()
                .filter(sample -> sample[0] <= time)
                .mapToLong(sample -> sample[1])
                .max()
                .orElse(-1);
    }

    @Example
    void theIdleTimeIsShortenedByPressureOrManyProducersDownToTheRetryWindow() {
        Duration day = Duration.ofDays(1);
        Duration shorter = Duration.ofMinutes(10);
        int limit = ProducerExpiration.MANY_PRODUCERS;

        assertThat(ProducerExpiration.idleTime(day, 0, limit)).isEqualTo(day);
        assertThat(ProducerExpiration.idleTime(day, 0.5, 1))
                .isEqualTo(day.plusMinutes(15).dividedBy(2));
        assertThat(ProducerExpiration.idleTime(day, 1, 1)).hasMinutes(15);
        assertThat(ProducerExpiration.idleTime(day, 0, limit + 1)).isEqualTo(ProducerExpiration.RETRY_WINDOW);
        assertThat(ProducerExpiration.idleTime(shorter, 0, limit + 1)).isEqualTo(shorter);
    }
}
