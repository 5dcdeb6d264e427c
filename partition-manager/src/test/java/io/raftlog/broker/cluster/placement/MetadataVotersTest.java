package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.cluster.leadership.MemoryGroups;
import io.raftlog.metadata.Commands;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataVotersTest {
    private static final UUID METADATA = new UUID(1, 1);

    private final MemoryMetadata metadata = new MemoryMetadata(5);
    private final Set<Integer> silent = new HashSet<>();
    private final MemoryGroups groups = new MemoryGroups();
    private final MetadataVoters voters = new MetadataVoters(
            1, METADATA, List.of(), groups, report -> {}, Duration.ofSeconds(2), id -> !silent.contains(id));

    MetadataVotersTest() {
        groups.lead(METADATA, 7);
        groups.memberships.put(METADATA, new RaftGroupMembership(Set.of(1, 2, 3), true, List.of()));
    }

    @Test
    void newNodesBecomeVotersOneAtATime() {
        passes(4);

        assertThat(groups.changes).containsExactly(Set.of(1, 2, 3, 4), Set.of(1, 2, 3, 4, 5));
    }

    @Test
    void anUnreachableNodeDoesNotBlockTheOthers() {
        groups.unreachable.add(4);

        passes(2);
        assertThat(groups.changes).containsExactly(Set.of(1, 2, 3, 5));

        passes(2);
        assertThat(groups.changes).hasSize(1);

        groups.unreachable.clear();
        passes(2);
        assertThat(groups.changes).containsExactly(Set.of(1, 2, 3, 5), Set.of(1, 2, 3, 4, 5));
    }

    @Test
    void aDrainingVoterIsReplacedInOneChangeOnceAnObserverIsReady() {
        var seven = new MemoryMetadata(7);
        groups.memberships.put(METADATA, new RaftGroupMembership(Set.of(1, 2, 3, 4, 5), true, List.of()));
        seven.apply(Commands.drainNode(2));
        silent.add(6);
        groups.unreachable.add(7);

        passes(seven, 4);
        assertThat(groups.changes).isEmpty();

        groups.unreachable.clear();
        passes(seven, 4);
        assertThat(groups.changes).containsExactly(Set.of(1, 3, 4, 5, 7));
    }

    @Test
    void aLeaderThatShouldNotVoteTransfersItsLeadershipFirst() {
        var four = new MemoryMetadata(4);
        groups.lead(METADATA, 7, new RaftGroupStatus.Follower(2, 0, 0, true));
        four.apply(Commands.drainNode(1));

        passes(four, 4);

        assertThat(groups.changes).isEmpty();
        assertThat(groups.status(METADATA)).map(RaftGroupStatus::leaderId).contains(2);
    }

    @Test
    void noVoterIsDroppedIfTheRestHasNoMajority() {
        var four = new MemoryMetadata(4);
        groups.memberships.put(METADATA, new RaftGroupMembership(Set.of(1, 2, 3, 4), true, List.of()));
        four.apply(Commands.drainNode(2));
        silent.addAll(Set.of(3, 4));

        passes(four, 2);
        assertThat(groups.changes).isEmpty();

        silent.remove(3);
        passes(four, 2);
        assertThat(groups.changes).containsExactly(Set.of(1, 3, 4));
    }

    private void passes(MemoryMetadata cluster, int count) {
        for (int i = 0; i < count; i++) {
            voters.run(cluster.image());
        }
    }

    private void passes(int count) {
        passes(metadata, count);
    }
}
