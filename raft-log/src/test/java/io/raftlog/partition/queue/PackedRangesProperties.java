package io.raftlog.partition.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.queue.Ranges.Range;
import io.raftlog.partition.v1.QueueRange.Status;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Compares the pages with {@link Ranges}, which has an object for each range. */
class PackedRangesProperties {
    private static final List<Long> TIMES = List.of(-1L, 0L, 1_000L, 1_001L, 1_800_000_000_000L, Long.MAX_VALUE);

    @Property(tries = 20)
    void pagesHoldWhatPlainRangesHold(@ForAll long seed) {
        var random = new SplittableRandom(seed);
        // The offsets of a compacted log may be far apart.
        long scale = random.nextBoolean() ? 1 : 1L << 48;
        var model = new Ranges<Progress>();
        var packed = new PackedRanges(List.of());
        for (int step = 0; step < 3_000; step++) {
            long first = scale * (random.nextBoolean() ? step : random.nextInt(step + 1));
            long end = first + scale * (1 + random.nextInt(random.nextInt(400) == 0 ? 1_000 : 2));
            if (random.nextInt(step < 2_000 ? 5 : 2) == 0) {
                assertThat(packed.remove(first, end)).isEqualTo(model.remove(first, end));
            } else {
                var value = new Progress(
                        Status.UNFINISHED,
                        1 + random.nextInt(2),
                        random.nextInt(8) / 7,
                        random.nextInt(8) / 7,
                        false,
                        anyTime(random));
                packed.put(first, end, value);
                model.put(first, end, value);
            }
            if (step % 100 == 99) {
                packed = new PackedRanges(packed.toPages());
                assertSame(packed, model, first, anyTime(random), random.nextInt(3));
            }
        }
    }

    private static long anyTime(SplittableRandom random) {
        return TIMES.get(random.nextInt(TIMES.size()));
    }

    private static void assertSame(PackedRanges packed, Ranges<Progress> model, long offset, long nowMs, int charged) {
        assertThat(packed.within(0, Long.MAX_VALUE).toList()).isEqualTo(List.copyOf(model.all()));
        assertThat(packed.within(offset / 2, offset).toList()).isEqualTo(model.within(offset / 2, offset));
        assertThat(packed.recordCount()).isEqualTo(model.recordCount());
        assertThat(packed.toPages().size())
                .as("the pages")
                .isLessThanOrEqualTo(2 + model.all().size() / 48);
        assertThat(packed.firstDue(offset, nowMs, charged, value -> value.retries() == 0))
                .isEqualTo(model.within(offset, Long.MAX_VALUE).stream()
                        .filter(range -> range.value().notBeforeMs() <= nowMs
                                && range.value().charged() >= charged
                                && range.value().retries() == 0)
                        .findFirst());
        List<Range<Progress>> delayed = model.all().stream()
                .filter(range -> range.value().notBeforeMs() > nowMs)
                .toList();
        assertThat(packed.delayedAt(nowMs))
                .isEqualTo(new PackedRanges.Delayed(
                        delayed.stream().mapToLong(Range::size).sum(),
                        delayed.stream()
                                .mapToLong(range -> range.value().notBeforeMs())
                                .reduce(Long.MAX_VALUE, Math::min)));
    }
}
