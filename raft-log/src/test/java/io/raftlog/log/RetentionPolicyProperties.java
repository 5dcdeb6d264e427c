package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

/** Tests {@link RetentionPolicy} against the documented meaning of its settings. */
class RetentionPolicyProperties {
    private static final long NOW = 10_000;

    @Property(tries = 1_000)
    void onlyExpiredSegmentsAreDeletedAndAllOfThem(
            @ForAll long seed,
            @ForAll @LongRange(min = -1, max = 3_000) long retentionMs,
            @ForAll @LongRange(min = -1, max = 3_000) long retentionBytes,
            @ForAll @IntRange(max = 1_000) int highWatermark,
            @ForAll @IntRange(max = 300) int logStart) {
        List<SegmentInfo> segments = segments(new Random(seed));
        RetentionPolicy policy = new RetentionPolicy(retentionMs, retentionBytes);

        long start = policy.startOffset(segments, logStart, highWatermark, NOW);

        assertThat(start).isGreaterThanOrEqualTo(logStart);
        List<SegmentInfo> live =
                segments.stream().filter(each -> each.nextOffset() > logStart).toList();
        List<SegmentInfo> deleted =
                live.stream().filter(each -> each.nextOffset() <= start).toList();
        assertThat(start == logStart || deleted.get(deleted.size() - 1).nextOffset() == start)
                .as("whole segments")
                .isTrue();
        assertThat(deleted).allMatch(each -> each.nextOffset() <= highWatermark);
        for (int count = 1; count <= deleted.size(); count++) {
            assertThat(oldEnough(live.subList(0, count), deleted, retentionMs)
                            || largeEnough(live, count, retentionBytes))
                    .as("%d segments gone", count)
                    .isTrue();
        }
        if (deleted.size() < live.size()) {
            SegmentInfo first = live.get(deleted.size());
            boolean byAge =
                    isTimedAndOld(first, retentionMs) && deleted.stream().allMatch(each -> isOld(each, retentionMs));
            boolean bySize = largeEnough(live, deleted.size() + 1, retentionBytes);
            assertThat(first.nextOffset() <= highWatermark && (byAge || bySize))
                    .as("the first retained segment")
                    .isFalse();
        }
    }

    /** Whether each segment in {@code first} has expired, or has no timestamp and precedes an expired segment. */
    private static boolean oldEnough(List<SegmentInfo> first, List<SegmentInfo> deleted, long retentionMs) {
        return retentionMs >= 0
                && first.stream().allMatch(each -> isOld(each, retentionMs))
                && deleted.stream().anyMatch(each -> isTimedAndOld(each, retentionMs));
    }

    private static boolean isOld(SegmentInfo segment, long retentionMs) {
        return segment.maxTimestamp() < 0 || isTimedAndOld(segment, retentionMs);
    }

    private static boolean isTimedAndOld(SegmentInfo segment, long retentionMs) {
        return retentionMs >= 0 && segment.maxTimestamp() >= 0 && segment.maxTimestamp() < NOW - retentionMs;
    }

    private static boolean largeEnough(List<SegmentInfo> live, int withoutFirst, long retentionBytes) {
        long rest = live.subList(withoutFirst, live.size()).stream()
                .mapToLong(SegmentInfo::sizeBytes)
                .sum();
        return retentionBytes >= 0 && rest >= retentionBytes;
    }

    @Example
    void unlimitedRetentionDeletesNothing() {
        RetentionPolicy policy = new RetentionPolicy(RetentionPolicy.UNLIMITED, RetentionPolicy.UNLIMITED);

        assertThat(policy.startOffset(segments(new Random(1)), 7, Long.MAX_VALUE, Long.MAX_VALUE))
                .isEqualTo(7);
    }

    @Example
    void theActiveSegmentIsDeletedTooWhenAllItsRecordsAreOld() {
        List<SegmentInfo> segments =
                List.of(new SegmentInfo(0, 10, 100, 1, 1, false), new SegmentInfo(10, 15, 50, 2, 2, true));

        assertThat(new RetentionPolicy(100, -1).startOffset(segments, 0, 15, NOW))
                .isEqualTo(15);
        assertThat(new RetentionPolicy(100, -1).startOffset(segments, 0, 14, NOW))
                .isEqualTo(10);
    }

    @Example
    void aTimestampInTheFarFutureKeepsItsSegmentNoLongerThanTheNextOne() {
        long future = NOW + 1_001;
        List<SegmentInfo> segments =
                List.of(new SegmentInfo(0, 10, 100, 1, future, false), new SegmentInfo(10, 15, 50, 2, 2, true));

        assertThat(new RetentionPolicy(100, -1, 1_000).startOffset(segments, 0, 15, NOW))
                .isEqualTo(15);
        assertThat(new RetentionPolicy(100, -1, 1_001).startOffset(segments, 0, 15, NOW))
                .as("as far ahead as is allowed")
                .isZero();
        assertThat(new RetentionPolicy(100, -1, 1_000).startOffset(segments.subList(0, 1), 0, 10, NOW))
                .as("no later segment bounds its age")
                .isZero();
    }

    @Example
    void aSegmentThatBeginsInTheFarFutureIsSealedAtOnce() {
        LogPolicy policy =
                new LogPolicy(1_000, 1_000, Optional.of(new RetentionPolicy(100, -1, 1_000)), Optional.empty());

        assertThat(policy.shouldRoll(new SegmentInfo(0, 10, 100, NOW + 1_001, NOW + 1_001, true), NOW))
                .isTrue();
        assertThat(policy.shouldRoll(new SegmentInfo(0, 10, 100, NOW + 1_000, NOW + 1_000, true), NOW))
                .isFalse();
    }

    private static List<SegmentInfo> segments(Random random) {
        List<SegmentInfo> segments = new ArrayList<>();
        long offset = random.nextInt(100);
        int count = random.nextInt(1, 8);
        for (int i = 0; i < count; i++) {
            long next = offset + random.nextInt(1, 200);
            long timestamp = random.nextInt(5) == 0 ? -1 : random.nextLong(NOW - 4_000, NOW + 500);
            segments.add(new SegmentInfo(offset, next, random.nextInt(1, 1_000), timestamp, timestamp, i == count - 1));
            offset = next;
        }
        return segments;
    }
}
