package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.cluster.leadership.MemoryGroups;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataState;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.RaftGroupMembership;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataVoterStatusTest {
    private static final UUID METADATA = new UUID(1, 1);

    private final MemoryGroups groups = new MemoryGroups();
    private final MetadataState state = new MetadataState();
    private final MetadataVoterStatus vote = new MetadataVoterStatus(3, METADATA, groups, state::image, () -> true);

    @Test
    void aRegisteredNodeThatIsNotAVoterHasANotice() {
        register();
        assertThat(vote.notices()).hasSize(1);

        voters(1, 2);
        assertThat(vote.notices())
                .extracting(StatusNotice::message)
                .singleElement()
                .asString()
                .contains("node 3");

        voters(1, 2, 3);
        assertThat(vote.notices()).isEmpty();
    }

    @Test
    void anUnregisteredNodeHasNoNotice() {
        assertThat(vote.notices()).isEmpty();
    }

    @Test
    void anObserverHasNoNotice() {
        register();

        assertThat(new MetadataVoterStatus(3, METADATA, groups, state::image, () -> false).notices())
                .isEmpty();
    }

    private void register() {
        state.apply(Commands.registerNode(
                new RegisteredNode(
                        3,
                        new UUID(0, 3),
                        new NodeAddress("127.0.0.1", 9403),
                        new NodeAddress("127.0.0.1", 9503),
                        0,
                        "",
                        ""),
                Format.NEWEST_LEVEL));
    }

    private void voters(Integer... nodes) {
        groups.memberships.put(METADATA, new RaftGroupMembership(Set.of(nodes), true, List.of()));
    }
}
