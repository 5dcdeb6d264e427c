package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.cluster.leadership.MemoryGroups;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus.Follower;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaMoverTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLeaderWithStaleMetadataChangesVotersOnlyIfTheMoveIsStillWanted(boolean cancelled) {
        var metadata = new MemoryMetadata(4);
        var groups = new MemoryGroups();
        PartitionId orders = metadata.create("orders", 1, 3).partitionId(0);
        groups.lead(orders.asUuid(), 1, new Follower(2, 0, 0, true), new Follower(3, 0, 0, true));
        groups.memberships.put(orders.asUuid(), new RaftGroupMembership(Set.of(1, 2, 3), true, List.of()));
        var mover = new ReplicaMover(
                1,
                groups,
                metadata::apply,
                Duration.ofSeconds(1),
                node -> false,
                () -> CompletableFuture.completedFuture(metadata.image()));
        metadata.apply(Commands.moveReplicas(List.of(Commands.move(orders, List.of(1, 2, 4)))));
        MetadataImage stale = metadata.image();
        if (cancelled) {
            metadata.apply(Commands.cancelMove(orders));
            mover.run(metadata.image());
        }

        // A new replica must be found open in two passes.
        mover.run(stale);
        mover.run(stale);

        assertThat(groups.changes).isEqualTo(cancelled ? List.of() : List.of(Set.of(1, 2, 4)));
    }
}
