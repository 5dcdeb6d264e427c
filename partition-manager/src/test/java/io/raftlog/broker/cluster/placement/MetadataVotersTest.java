package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.cluster.leadership.MemoryGroups;
import io.raftlog.raft.RaftGroupMembership;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataVotersTest {
    private static final UUID METADATA = new UUID(1, 1);

    private final MemoryMetadata metadata = new MemoryMetadata(5);
    private final MemoryGroups groups = new MemoryGroups();
    private final MetadataVoters voters =
            new MetadataVoters(1, METADATA, List.of(), groups, report -> {}, Duration.ofSeconds(2));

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

    private void passes(int count) {
        for (int i = 0; i < count; i++) {
            voters.run(metadata.image());
        }
    }
}
