package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class RecentAppendsProperties {
    private static final int MAX_APPEND_BYTES = 40_000;

    private record Append(long baseOffset, long nextOffset, long bytes, long nanos) {}

    @Property(tries = 100)
    void onlyWhatWasJustWrittenIsRecentAndItsSizeIsNeverUnderstated(@ForAll long seed) {
        var random = new Random(seed);
        RecentAppends recent = RecentAppends.NONE;
        // The appends since the last seed or truncation.
        List<Append> model = new ArrayList<>();
        long now = random.nextLong();
        long end = random.nextInt(3);

        for (int step = 0; step < 100; step++) {
            if (random.nextInt(20) == 0) {
                long lastEnd = model.isEmpty() ? end : model.getLast().nextOffset();
                end = random.nextBoolean() || lastEnd == 0 ? lastEnd + 1 + random.nextInt(5) : random.nextLong(lastEnd);
                model.clear();
            }
            var append = new Append(end, end + 1 + random.nextInt(3), 1 + random.nextInt(MAX_APPEND_BYTES), now);
            model.add(append);
            end = append.nextOffset();
            recent = recent.with(append.baseOffset(), end, append.bytes(), now);
            assertThat(recent.bytesFrom(append.baseOffset(), end, now))
                    .as("the last append")
                    .isPresent();

            now += random.nextLong(random.nextInt(8) == 0 ? 2 * RecentAppends.MAX_AGE_NANOS : 300_000_000);
            for (long offset = Math.max(0, end - 30); offset < end; offset++) {
                check(recent.bytesFrom(offset, end, now), model, offset, now);
            }
            assertThat(recent.bytesFrom(end, end, now)).hasValue(0);
            assertThat(recent.bytesFrom(append.baseOffset(), end + 1, now))
                    .as("a seed has added records")
                    .isEmpty();
        }
    }

    private static void check(OptionalLong bytes, List<Append> model, long offset, long now) {
        if (bytes.isEmpty()) {
            return;
        }
        List<Append> read =
                model.stream().filter(append -> append.nextOffset() > offset).toList();
        assertThat(read.getFirst().baseOffset()).isLessThanOrEqualTo(offset);
        assertThat(now - read.getFirst().nanos()).isLessThan(RecentAppends.MAX_AGE_NANOS);
        assertThat(bytes.getAsLong())
                .isBetween(
                        read.stream().mapToLong(Append::bytes).sum(),
                        2L * (RecentAppends.WINDOW_BYTES + MAX_APPEND_BYTES));
    }
}
