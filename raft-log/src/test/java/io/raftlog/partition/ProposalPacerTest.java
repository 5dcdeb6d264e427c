package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.Slow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class ProposalPacerTest {
    private static final int LARGE = ProposalPacer.MIN_PACED_BYTES;

    private long now = 1_000;
    private final ProposalPacer pacer = new ProposalPacer(() -> now);

    @Test
    void entriesOfNormalDurationFollowEachOtherWithoutAPause() {
        for (int i = 0; i < 1_000; i++) {
            entry(LARGE, 3_000_000 + i % 7 * 300_000);

            assertThat(pacer.delayNanos(1)).isZero();
        }
    }

    @Test
    void anIdlePartitionNeverPauses() {
        entries(100, LARGE, 1_000_000);

        entries(100, LARGE - 1, 50_000_000);

        assertThat(pacer.delayNanos(1)).isZero();
    }

    @Test
    void enoughWaitingBytesEndThePause() {
        entries(100, LARGE, 1_000_000);
        entries(100, LARGE, 50_000_000);

        assertThat(pacer.delayNanos(ProposalPacer.FULL_ENTRY_BYTES - 1)).isPositive();
        assertThat(pacer.delayNanos(ProposalPacer.FULL_ENTRY_BYTES)).isZero();
    }

    @Property
    void noDelayExceedsTheMaximum(
            @ForAll @Size(max = 100) List<@LongRange(max = Long.MAX_VALUE / 1_000) Long> durations) {
        for (long nanos : durations) {
            entry(LARGE, nanos);

            assertThat(pacer.delayNanos(1)).isBetween(0L, ProposalPacer.MAX_DELAY_NANOS);
        }
    }

    /** Pacing must reduce latency when partitions share a machine on which every entry has the same fixed cost. */
    @Slow("simulates a busy machine")
    @Property(tries = 6)
    void pausesReduceLatencyOnABusyMachine(
            @ForAll @IntRange(min = 4, max = 30) int partitions, @ForAll @IntRange(min = 1, max = 4) int entryMillis) {
        Machine unpaced = new Machine(partitions, entryMillis, false);
        Machine paced = new Machine(partitions, entryMillis, true);

        assertThat(paced.meanRecordNanos()).isLessThan(0.8 * unpaced.meanRecordNanos());
        assertThat(paced.entries).isLessThan(unpaced.entries);
    }

    private void entries(int count, int bytes, long nanos) {
        for (int i = 0; i < count; i++) {
            entry(bytes, nanos);
        }
    }

    private void entry(int bytes, long nanos) {
        pacer.begin(bytes);
        now += nanos;
        pacer.settled();
    }

    /**
     * Simulates a single core that processes entries sequentially. Several leaders share it, each with one entry in
     * flight.
     */
    private static final class Machine {
        private static final long STEP = TimeUnit.MICROSECONDS.toNanos(100);
        /**
         * The simulated duration. It is long because thirty leaders need seconds to measure their shortest entry
         * duration.
         */
        private static final long RUN = TimeUnit.SECONDS.toNanos(30);

        private final boolean pacing;
        private final ArrayDeque<Leader> queue = new ArrayDeque<>();
        private long now;
        private double waited;
        private long records;
        private int entries;

        Machine(int partitions, int entryMillis, boolean pacing) {
            this.pacing = pacing;
            List<Leader> leaders =
                    Stream.generate(Leader::new).limit(partitions).toList();
            Random random = new Random(1);
            long doneAt = 0;
            for (now = 0; now < RUN; now += STEP) {
                leaders.forEach(Leader::onRecord);
                if (now >= doneAt && !queue.isEmpty()) {
                    queue.remove().settled();
                    doneAt = now + (long) (random.nextExponential() * TimeUnit.MILLISECONDS.toNanos(entryMillis));
                }
            }
        }

        double meanRecordNanos() {
            return waited / records;
        }

        private final class Leader {
            private final ProposalPacer pacer = new ProposalPacer(() -> now);
            private final List<Long> waiting = new ArrayList<>();
            private final List<Long> inFlight = new ArrayList<>();

            void onRecord() {
                waiting.add(now);
                if (inFlight.isEmpty() && (!pacing || pacer.delayNanos(LARGE) == 0)) {
                    pacer.begin(LARGE);
                    inFlight.addAll(waiting);
                    waiting.clear();
                    queue.add(this);
                    entries++;
                }
            }

            void settled() {
                inFlight.forEach(since -> waited += now - since);
                records += inFlight.size();
                inFlight.clear();
                pacer.settled();
            }
        }
    }
}
