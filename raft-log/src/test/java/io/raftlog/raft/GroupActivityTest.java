package io.raftlog.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.GroupActivity.WonElection;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupActivityTest {
    private static final UUID FIRST = new UUID(1, 1);
    private static final UUID SECOND = new UUID(1, 2);

    private long nowNanos;
    private final GroupActivity activity = new GroupActivity(() -> nowNanos);

    @Test
    void aGroupIsBusyForAPeriodAfterItsLastUse() {
        activity.used(FIRST);
        activity.used(SECOND);
        nowNanos += GroupActivity.BUSY_PERIOD.toNanos() - 1;
        activity.used(SECOND);
        assertThat(activity.busy()).containsExactlyInAnyOrder(FIRST, SECOND);

        nowNanos++;

        assertThat(activity.isBusy(FIRST)).isFalse();
        assertThat(activity.isBusy(SECOND)).isTrue();
        assertThat(activity.busy()).containsExactly(SECOND);
    }

    @Test
    void anOpenGroupIsListedUnderItsLastLeaderAndEachChangeIsReported() {
        List<UUID> changes = new ArrayList<>();
        activity.onLeadershipChange(changes::add);

        activity.leaderElected(FIRST, 1);
        activity.leaderElected(SECOND, 1);
        activity.leaderElected(FIRST, 2);
        activity.closed(SECOND);

        assertThat(activity.lastLedBy(1)).isEmpty();
        assertThat(activity.lastLedBy(2)).containsExactly(FIRST);
        assertThat(changes).containsExactly(FIRST, SECOND, FIRST, SECOND);
    }

    @Test
    void aWonElectionNamesTheFormerLeaderAndOnlyATransferThatItRequested() {
        List<WonElection> won = new ArrayList<>();
        activity.onElectionWon(won::add);

        activity.electionWon(FIRST, 1);
        activity.leaderElected(FIRST, 2);
        activity.transferRequested(FIRST);
        activity.electionWon(FIRST, 3);
        activity.leaderElected(FIRST, 3);
        activity.electionWon(FIRST, 5);

        assertThat(won)
                .containsExactly(
                        new WonElection(FIRST, 1, 0, false),
                        new WonElection(FIRST, 3, 2, true),
                        new WonElection(FIRST, 5, 3, false));
    }
}
