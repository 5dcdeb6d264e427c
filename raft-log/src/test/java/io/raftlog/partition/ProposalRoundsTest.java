package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProposalRoundsTest {
    private static final long MS = 1_000_000;

    private final List<Runnable> scheduled = new ArrayList<>();
    private long nowNanos;
    private long delayNanos;
    private boolean saturated;
    private final ProposalRounds rounds = new ProposalRounds(() -> saturated, () -> nowNanos, (round, nanos) -> {
        scheduled.add(round);
        delayNanos = nanos;
    });

    @Test
    void slowEntriesAloneCauseNoDelay() {
        for (int i = 0; i < 100; i++) {
            assertThat(commit(500 * MS)).isZero();
        }
    }

    @Test
    void theDelaySettlesWhereTheCpusAreJustNotSaturated() {
        long needed = 15 * MS;
        long delay = 0;
        for (int i = 0; i < 500; i++) {
            saturated = delay < needed;
            delay = commit(10 * MS);
        }

        assertThat(delay).isBetween(needed - MS, needed + MS);
    }

    @Test
    void theDelayIsBoundedAndEndsWithTheBacklog() {
        saturated = true;
        for (int i = 0; i < 100; i++) {
            assertThat(commit(500 * MS))
                    .isLessThanOrEqualTo((long) (ProposalRounds.MAX_FACTOR * ProposalRounds.MAX_ENTRY_NANOS));
        }
        assertThat(commit(MS)).isPositive();

        nowNanos += 10_000 * MS;

        assertThat(commit(MS)).isZero();
    }

    @Test
    void partitionsThatJoinBeforeARoundProposeTogetherAndOnce() {
        saturated = true;
        List<Integer> proposed = new ArrayList<>();
        for (int partition : List.of(0, 1, 2)) {
            nowNanos += MS;
            rounds.join(0, () -> proposed.add(partition));
        }

        assertThat(scheduled).hasSize(1);
        scheduled.remove(0).run();
        commit(MS);

        assertThat(proposed).containsExactly(0, 1, 2);
    }

    /** Commits an entry of a partition with a backlog, and returns how long it waits for its next round. */
    private long commit(long entryNanos) {
        nowNanos += entryNanos;
        if (!rounds.join(nowNanos - entryNanos, () -> {})) {
            return 0;
        }
        nowNanos += delayNanos;
        scheduled.remove(0).run();
        return delayNanos;
    }
}
