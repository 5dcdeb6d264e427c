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
    private final AtomicBoolean diskLow = new AtomicBoolean();
    private final AtomicBoolean ready = new AtomicBoolean(true);
    private final Set<Integer> alsoRefusing = new HashSet<>();
    private final Set<UUID> damaged = new HashSet<>();
    private final RefusalHandover handover = new RefusalHandover(
            diskLow::get,
            () -> damaged,
            ready::get,
            groups,
            Duration.ofSeconds(2),
            node -> !alsoRefusing.contains(node),
            () -> 0);

    @Test
    void withEnoughSpaceLeadershipStays() throws Exception {
        groups.lead(GROUP, 7, follower(2, 0, 10));

        handover.run();

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void aNodeWithLowDiskSpaceHandsOverToCaughtUpFollowers() throws Exception {
        groups.lead(GROUP, 100, follower(2, 90, 10), follower(3, 0, 10));
        diskLow.set(true);

        handover.run();

        assertThat(groups.transfers).containsExactly(new MemoryGroups.Transfer(GROUP, 3));
    }

    @Test
    void failedAndReturnedTransfersAreRetried() throws Exception {
        diskLow.set(true);
        groups.transfersSucceed = false;
        groups.lead(GROUP, 7, follower(2, 0, 10));
        handover.run();
        groups.transfersSucceed = true;
        handover.run();
        groups.lead(GROUP, 8, follower(2, 0, 10));
        handover.run();

        assertThat(groups.transfers).hasSize(3);
    }

    @Test
    void aNodeThatStaysUnreadyHandsOverToAReadyOne() throws Exception {
        ready.set(false);
        alsoRefusing.add(2);
        groups.lead(GROUP, 7, follower(2, 0, 10), follower(3, 0, 10));

        // The node is within its startup grace period.
        for (int pass = 0; pass < 5; pass++) {
            handover.run();
        }
        assertThat(groups.transfers).isEmpty();

        handover.run();
        assertThat(groups.transfers).containsExactly(new MemoryGroups.Transfer(GROUP, 3));
        groups.lead(GROUP, 8, follower(3, 0, 10));
        handover.run();
        assertThat(groups.transfers).hasSize(2);
    }

    @Test
    void onceTheNodeIsReadyLeadershipStays() throws Exception {
        ready.set(false);
        for (int pass = 0; pass < 6; pass++) {
            handover.run();
        }
        ready.set(true);
        groups.lead(GROUP, 7, follower(2, 0, 10));

        handover.run();

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void withoutAReadySuccessorLeadershipStays() throws Exception {
        ready.set(false);
        alsoRefusing.addAll(Set.of(2, 3));
        groups.lead(GROUP, 100, follower(2, 0, 10), follower(3, 0, 10));

        for (int pass = 0; pass < 6; pass++) {
            handover.run();
        }

        assertThat(groups.transfers).isEmpty();
    }

    @Test
    void withoutASuccessorWithSpaceLeadershipStays() throws Exception {
        groups.lead(GROUP, 100, follower(2, 0, 10), follower(3, 0, 10));
        diskLow.set(true);
        alsoRefusing.addAll(Set.of(2, 3));

        handover.run();

        assertThat(groups.transfers).isEmpty();
    }

    /** As in an outage of the bucket, which is also when disks fill up. */
    @Test
    void ifAllReplicasAreDamagedOnlyALeaderThatCannotWriteHandsOver() throws Exception {
        groups.lead(GROUP, 7, follower(2, 0, 10));
        damaged.add(GROUP);
        groups.damagedNodes.add(2);

        handover.run();
        assertThat(groups.transfers).isEmpty();

        diskLow.set(true);
        handover.run();
        assertThat(groups.transfers).containsExactly(new MemoryGroups.Transfer(GROUP, 2));
    }

    @Test
    void aLeaderThatCannotWritePrefersAnIntactReplica() throws Exception {
        groups.lead(GROUP, 7, follower(2, 0, 10), follower(3, 0, 10));
        groups.damagedNodes.add(2);
        diskLow.set(true);

        handover.run();

        assertThat(groups.transfers).containsExactly(new MemoryGroups.Transfer(GROUP, 3));
    }

    @Test
    void aDamagedReplicaHandsOverToAnIntactOne() throws Exception {
        groups.lead(GROUP, 7, follower(2, 0, 10), follower(3, 0, 10));
        groups.lead(new UUID(17, 43), 7, follower(3, 0, 10));
        damaged.add(GROUP);
        groups.damagedNodes.add(2);

        handover.run();

        assertThat(groups.transfers).containsExactly(new MemoryGroups.Transfer(GROUP, 3));
    }
}
