package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.Planner;
import io.raftlog.metadata.plan.RebalancePlan;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntUnaryOperator;

/** The metadata of a cluster of any size, with the planner of its leader, and nodes that copy in one round. */
final class PlannedCluster {
    private static final int CAPACITY = 1_000_000;

    private final MetadataState state = new MetadataState();
    private int lastNode;
    private int lastTopic;

    /** Adds nodes, which take turns in the racks. */
    PlannedCluster add(int nodes, String... racks) {
        for (int i = 0; i < nodes; i++) {
            apply(Commands.registerNode(
                    node(++lastNode, 0, racks.length == 0 ? "" : racks[i % racks.length]), Format.NEWEST_LEVEL));
        }
        return this;
    }

    static RegisteredNode node(int nodeId, int directory, String rack) {
        var address = new NodeAddress("n" + nodeId, 9501);
        return new RegisteredNode(nodeId, new UUID(directory, nodeId), address, address, CAPACITY, "", rack);
    }

    Command creation(int partitions, int replicationFactor, List<List<Integer>> assignments) {
        UUID id = MetadataFixture.topicId(++lastTopic);
        return Commands.createTopic(id, "t" + lastTopic, partitions, replicationFactor, Map.of(), 0, assignments);
    }

    RegisteredTopic create(int partitions, int replicationFactor) {
        return created(creation(partitions, replicationFactor, List.of()));
    }

    RegisteredTopic create(List<List<Integer>> assignments) {
        return created(creation(assignments.size(), assignments.get(0).size(), assignments));
    }

    private RegisteredTopic created(Command creation) {
        apply(creation);
        return image().topic(creation.getCreateTopic().getName()).orElseThrow();
    }

    MetadataImage image() {
        return state.image();
    }

    void apply(Command command) {
        if (MetadataFixture.propose(state, command) instanceof MetadataReply.Refused refused) {
            throw new AssertionError(refused);
        }
    }

    /** Applies one round of the planner. */
    void plan(PlanInputs inputs) {
        Planner.next(image(), inputs).forEach(this::apply);
    }

    List<PlannedMove> rebalancePlan(PlanInputs inputs) {
        return RebalancePlan.moves(image(), inputs, Reassignment.Reason.BALANCE);
    }

    void rebalance(PlanInputs inputs) {
        Commands.planMoves(rebalancePlan(inputs)).forEach(this::apply);
        finish(inputs);
    }

    /** Plans and copies until nothing changes. Returns the number of rounds. */
    int finish(PlanInputs inputs) {
        for (int round = 0; ; round++) {
            assertThat(round).isLessThan(10_000);
            long before = image().version();
            plan(inputs);
            copying().forEach(step -> apply(Commands.stepDone(step)));
            image().membership()
                    .departed()
                    .forEach((id, nodeIds) -> nodeIds.forEach(nodeId -> apply(Commands.replicaDeleted(id, nodeId))));
            if (image().version() == before) {
                return round;
            }
        }
    }

    List<Reassignment> copying() {
        return image().membership().reassignments().values().stream()
                .filter(step -> step.phase() == Reassignment.Phase.ADDING)
                .toList();
    }

    Map<PartitionId, List<Integer>> replicas() {
        Map<PartitionId, List<Integer>> all = new LinkedHashMap<>();
        image().topics().values().forEach(topic -> all.putAll(topic.replicas()));
        return all;
    }

    List<Integer> activeNodes() {
        return new ArrayList<>(new MetadataDraft(image()).activeNodes());
    }

    /** The largest difference of a count between two active nodes. */
    int spread(IntUnaryOperator count) {
        IntSummaryStatistics counts =
                activeNodes().stream().mapToInt(count::applyAsInt).summaryStatistics();
        return counts.getMax() - counts.getMin();
    }

    int spread(RegisteredTopic topic) {
        Map<Integer, Integer> held = new HashMap<>();
        image().topic(topic.id()).orElseThrow().partitions().stream()
                .flatMap(partition -> partition.replicas().stream())
                .forEach(nodeId -> held.merge(nodeId, 1, Integer::sum));
        return spread(nodeId -> held.getOrDefault(nodeId, 0));
    }

    /** With how many other nodes the nodes share partitions. */
    IntSummaryStatistics partners() {
        Map<Integer, Set<Integer>> partners = new HashMap<>();
        for (List<Integer> nodeIds : replicas().values()) {
            nodeIds.forEach(nodeId ->
                    partners.computeIfAbsent(nodeId, id -> new HashSet<>()).addAll(nodeIds));
        }
        return partners.values().stream().mapToInt(all -> all.size() - 1).summaryStatistics();
    }

    static PlanInputs silent(Integer... nodeIds) {
        return inputs(Set.of(nodeIds), Map.of(), Map.of());
    }

    static PlanInputs inputs(Set<Integer> silent, Map<Integer, Long> roomBytes, Map<PartitionId, Long> sizes) {
        return new PlanInputs(silent, roomBytes, sizes, partition -> Reassignment.NO_NODE);
    }
}
