package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;

class AppendBudgetTest {
    private static final RaftPeerId ONE = RaftPeerId.valueOf("n1");
    private static final RaftPeerId OTHER = RaftPeerId.valueOf("n2");

    private final AppendBudget budget = new AppendBudget(100, 40);

    @Test
    void eachNodeHasItsOwnLimit() {
        assertThat(budget.tryAcquire(ONE, 60, true)).isTrue();
        assertThat(budget.tryAcquire(ONE, 60, true)).isFalse();
        assertThat(budget.tryAcquire(ONE, 40, true)).isTrue();
        assertThat(budget.tryAcquire(OTHER, 100, true)).isTrue();
    }

    @Test
    void releasedBytesCanBeReservedAgain() {
        budget.tryAcquire(ONE, 100, true);
        budget.acquire(ONE, 30);
        budget.release(ONE, 100);
        assertThat(budget.tryAcquire(ONE, 70, true)).isTrue();

        budget.release(ONE, 30);
        assertThat(budget.tryAcquire(ONE, 30, true)).isTrue();
        assertThat(budget.tryAcquire(ONE, 1, true)).isFalse();
    }

    @Test
    void aRequestLargerThanTheBudgetIsSentAlone() {
        assertThat(budget.tryAcquire(ONE, 500, true)).isTrue();
        assertThat(budget.tryAcquire(ONE, 1, true)).isFalse();
        budget.release(ONE, 500);
        assertThat(budget.tryAcquire(ONE, 500, true)).isTrue();
    }

    @Test
    void committedEntriesLeaveRoomForNewOnes() {
        assertThat(budget.tryAcquire(ONE, 30, false)).isTrue();
        assertThat(budget.tryAcquire(ONE, 20, false)).isFalse();
        assertThat(budget.tryAcquire(ONE, 70, true)).isTrue();
        assertThat(budget.tryAcquire(OTHER, 50, false)).isTrue();
    }
}
