package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.Commands;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MembershipHandlerTest {
    private final MemoryNode node = new MemoryNode();

    @Test
    void aDrainAvoidsASilentNode() {
        assertThat(receiversOfADrain(Set.of(3), Map.of())).containsOnly(1);
    }

    @Test
    void aDrainAvoidsAFullNode() {
        assertThat(receiversOfADrain(Set.of(), Map.of(1, 0L))).containsOnly(3);
    }

    @Test
    void aDrainIsQueuedIfNoNodeCanReceiveNow() {
        assertThat(receiversOfADrain(Set.of(3), Map.of(1, 0L))).hasSize(4);
    }

    @Test
    void aNodeIsRemovedOnlyOnceItsRetiredCopiesAreDeleted() {
        node.apply(Commands.raiseLevel(2, Set.of(1, 2, 3)));
        var remove = ChangeNodeRequest.newBuilder()
                .setNodeId(2)
                .setChange(ChangeNodeRequest.Change.REMOVE)
                .build();
        node.retiredCopies = 3;

        var refusal = MemoryNode.refusal(changeNode(remove));

        assertThat(refusal.code().retriable()).isTrue();
        assertThat(refusal.hint()).contains("raftlog node drain 2 --wait");
        assertThat(node.images.latest().node(2)).isPresent();

        node.retiredCopies = 0;
        changeNode(remove).join();

        assertThat(node.images.latest().node(2)).isEmpty();
    }

    /** Each barrier of the request waits for a timer. */
    private CompletableFuture<?> changeNode(ChangeNodeRequest request) {
        var response = node.membership().changeNode(request);
        while (!response.isDone() && node.pendingAlarms() > 0) {
            node.runTimers();
        }
        assertThat(response).isDone();
        return response;
    }

    /** Drains node 2, which has the only replica of four partitions. */
    private List<Integer> receiversOfADrain(Set<Integer> silent, Map<Integer, Long> roomBytes) {
        node.apply(
                Commands.createTopic(PartitionId.toTopicId(new UUID(1, 0)), "orders", 12, 1, Map.of(), 0, List.of()));
        node.planInputs = new PlanInputs(silent, roomBytes, Map.of(), PlanInputs.NONE.leaders());
        var drain = ChangeNodeRequest.newBuilder().setNodeId(2).setChange(ChangeNodeRequest.Change.DRAIN);
        return node.membership().changeNode(drain.build()).join().getMovesList().stream()
                .flatMap(move -> move.getToList().stream())
                .toList();
    }

    /** @param steps how many steps of the rebuild are done; -1 for an intact replica */
    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 1, 2})
    void aNodeCannotLeaveIfNoOtherCanTakeItsReplicaEvenWhileItIsRebuilt(int steps) {
        var id = new PartitionId(PartitionId.toTopicId(new UUID(1, 0)), 0);
        node.apply(Commands.createTopic(id.topicId(), "orders", 1, 3, Map.of(), 0, List.of()));
        if (steps >= 0) {
            node.apply(Commands.rebuildReplica(id, 2));
        }
        for (int i = 0; i < steps; i++) {
            node.apply(Commands.stepDone(
                    node.images.latest().membership().reassignment(id).orElseThrow()));
        }

        var removed = node.membership()
                .changeNode(ChangeNodeRequest.newBuilder()
                        .setNodeId(2)
                        .setChange(ChangeNodeRequest.Change.REMOVE_WITH_REPLICAS)
                        .build());

        assertThat(MemoryNode.refusal(removed).message()).contains("no other node", "orders/0");
        assertThat(node.images.latest().membership().state(2)).isEqualTo(NodeState.ACTIVE);
    }
}
