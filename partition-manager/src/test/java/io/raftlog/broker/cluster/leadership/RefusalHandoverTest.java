package io.raftlog.broker.cluster.leadership;

import static io.raftlog.broker.cluster.leadership.MemoryGroups.follower;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class RefusalHandoverTest {
    private static final UUID GROUP = new UUID(17, 42);

    private final MemoryGroups groups = new MemoryGroups();
    private final AtomicBoolean low = new AtomicBoolean();
    private final AtomicBoolean serves = new AtomicBoolean(true);
    private final Set<Integer> alsoRefusing = new HashSet<>();
    private final RefusalHandover handover = new RefusalHandover(
            low::get, serves::get, groups, Duration.ofSeconds(2), node -> !alsoRefusing.contains(node));

    @Test
    void withSpaceEnoughLeadershipStays() throws Exception {
        groups.lead(GROUP, 7, follower(2, 0, 10));

        handover.pass();

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void shortOfSpaceANodeHandsEverythingToCaughtUpFollowers() throws Exception {
        groups.lead(GROUP, 100, follower(2, 90, 10), follower(3, 0, 10));
        low.set(true);

        handover.pass();

        assertThat(groups.transfers).containsExactly(new MemoryGroups.Transfer(GROUP, 3));
    }

    @Test
    void whatComesBackOrCouldNotGoIsGivenAwayAgain() throws Exception {
        low.set(true);
        groups.transfersSucceed = false;
        groups.lead(GROUP, 7, follower(2, 0, 10));
        handover.pass();
        groups.transfersSucceed = true;
        handover.pass();
        groups.lead(GROUP, 8, follower(2, 0, 10));
        handover.pass();

        assertThat(groups.transfers).hasSize(3);
    }

    @Test
    void whatANodeLeadsThatDoesNotComeToServeGoesToOneThatDoes() throws Exception {
        serves.set(false);
        alsoRefusing.add(2);
        groups.lead(GROUP, 7, follower(2, 0, 10), follower(3, 0, 10));

        // It is only starting.
        for (int look = 0; look < 5; look++) {
            handover.pass();
        }
        assertThat(groups.transfers).isEmpty();

        handover.pass();
        assertThat(groups.transfers).containsExactly(new MemoryGroups.Transfer(GROUP, 3));
        groups.lead(GROUP, 8, follower(3, 0, 10));
        handover.pass();
        assertThat(groups.transfers).hasSize(2);
    }

    @Test
    void onceItServesLeadershipStays() throws Exception {
        serves.set(false);
        for (int look = 0; look < 6; look++) {
            handover.pass();
        }
        serves.set(true);
        groups.lead(GROUP, 7, follower(2, 0, 10));

        handover.pass();

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void withoutAReadySuccessorLeadershipStays() throws Exception {
        serves.set(false);
        alsoRefusing.addAll(Set.of(2, 3));
        groups.lead(GROUP, 100, follower(2, 0, 10), follower(3, 0, 10));

        for (int look = 0; look < 6; look++) {
            handover.pass();
        }

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void withoutASuccessorWithSpaceLeadershipStays() throws Exception {
        groups.lead(GROUP, 100, follower(2, 0, 10), follower(3, 0, 10));
        low.set(true);
        alsoRefusing.addAll(Set.of(2, 3));

        handover.pass();

        assertThat(groups.transfers).isEmpty();
    }
}
