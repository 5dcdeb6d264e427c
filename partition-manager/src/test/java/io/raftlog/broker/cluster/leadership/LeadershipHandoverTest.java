package io.raftlog.broker.cluster.leadership;

import static io.raftlog.broker.cluster.leadership.MemoryGroups.follower;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.leadership.MemoryGroups.Transfer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class LeadershipHandoverTest {
    private final MemoryGroups groups = new MemoryGroups();
    private final Set<Integer> ineligible = new HashSet<>();
    private final LeadershipHandover handover =
            new LeadershipHandover(groups, Duration.ofSeconds(1), node -> !ineligible.contains(node), () -> 0);

    @Test
    void allGroupsAreSpreadOverTheFollowers() throws Exception {
        for (int group = 0; group < 20; group++) {
            groups.lead(new UUID(1, group), 5, follower(2, 0, 10), follower(3, 0, 10));
        }

        handover.handOverAll(Duration.ofMinutes(1));

        assertThat(groups.transfers.stream().collect(Collectors.groupingBy(Transfer::to, Collectors.counting())))
                .containsEntry(2, 10L)
                .containsEntry(3, 10L);
    }

    @Test
    void aDeadOrLaggingFollowerIsSkipped() throws Exception {
        groups.lead(new UUID(1, 1), 500, follower(2, 400, 10), follower(3, 0, 9_000));

        handover.handOverAll(Duration.ofMinutes(1));

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void anIneligibleFollowerIsSkippedEvenIfCaughtUp() throws Exception {
        groups.lead(new UUID(1, 1), 5, follower(2, 0, 10), follower(3, 1, 10));
        ineligible.add(2);

        int handedOver = handover.handOverAll(Duration.ofMinutes(1));

        assertThat(groups.transfers).containsExactly(new Transfer(new UUID(1, 1), 3));
        assertThat(handedOver).isEqualTo(1);
    }

    @Test
    void aSuccessorThatFailedIsTriedOnce() throws Exception {
        groups.lead(new UUID(1, 1), 5, follower(2, 0, 10), follower(3, 0, 10));
        groups.transfersSucceed = false;

        handover.handOverAll(Duration.ofMinutes(1));

        assertThat(groups.transfers).containsExactly(new Transfer(new UUID(1, 1), 2), new Transfer(new UUID(1, 1), 3));
    }

    @Test
    void aTransferOverASlowLinkGetsMoreTime() throws Exception {
        groups.lead(new UUID(1, 1), 5, follower(2, 0, 10));
        groups.transferTime = Duration.ofSeconds(3);
        var distant = new LeadershipHandover(groups, Duration.ofSeconds(1), node -> true, () -> 500);

        assertThat(handover.handOverAll(Duration.ofMinutes(1))).isZero();
        assertThat(distant.handOverAll(Duration.ofMinutes(1))).isOne();
    }

    @Test
    void aZeroTimeoutStartsNoTransfer() throws Exception {
        groups.lead(new UUID(1, 1), 5, follower(2, 0, 10));

        handover.handOverAll(Duration.ZERO);

        assertThat(groups.transfers).isEmpty();
    }
}
