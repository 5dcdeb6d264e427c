package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.RebalancePlan;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/**
 * Checks the membership rules while nodes are added, drained and removed, and reassignment steps are reported, in
 * random order.
 */
class ClusterMembershipProperties {
    private static final int NODES = 6;
    private static final int STEPS = 40;

    /** The state of one property try: the metadata and the random number generator. */
    private static final class World {
        final MetadataFixture metadata = new MetadataFixture().nodes(4);
        final Random random;
        int topics;

        World(long seed) {
            random = new Random(seed);
            create();
        }

        MetadataImage image() {
            return metadata.state.image();
        }

        void create() {
            metadata.apply(metadata.creation("t" + ++topics, 1 + random.nextInt(6), random.nextInt(3) == 0 ? 1 : 3));
        }

        void step() {
            int nodeId = 1 + random.nextInt(NODES);
            switch (random.nextInt(12)) {
                case 0 -> create();
                case 1 -> metadata.apply(MetadataFixture.registration(nodeId, 9400 + nodeId));
                case 2 -> metadata.apply(Commands.drainNode(nodeId));
                case 3 -> metadata.apply(Commands.undrainNode(nodeId));
                case 4 -> metadata.apply(Commands.removeNode(nodeId, random.nextBoolean()));
                case 5 -> partition().ifPresent(id -> metadata.apply(Commands.cancelMove(id)));
                case 6 -> partition().ifPresent(id -> metadata.apply(Commands.rebuildReplica(id, nodeId)));
                case 7 -> partition().ifPresent(id -> metadata.apply(move(id)));
                case 8 -> evenOut().forEach(metadata::accept);
                case 9 -> deleteSomething();
                default -> advance();
            }
            if (random.nextInt(4) > 0) {
                metadata.plan();
            }
        }

        private void deleteSomething() {
            if (random.nextInt(4) == 0 && image().topics().size() > 1) {
                UUID id = image().topics().values().iterator().next().id();
                metadata.accept(Commands.deleteTopic(id));
            }
        }

        Optional<PartitionId> partition() {
            List<PartitionId> all = new ArrayList<>(metadata.replicas().keySet());
            return all.isEmpty() ? Optional.empty() : Optional.of(all.get(random.nextInt(all.size())));
        }

        Set<PartitionId> heldBy(int nodeId) {
            Map<PartitionId, List<Integer>> held = new HashMap<>(metadata.replicas());
            held.values().removeIf(replicas -> !replicas.contains(nodeId));
            return held.keySet();
        }

        Command move(PartitionId id) {
            List<Integer> target = new ArrayList<>(image().nodes().keySet());
            Collections.shuffle(target, random);
            if (random.nextBoolean()) {
                return Commands.moveReplicas(List.of(
                        Commands.resize(id, target.subList(0, 1 + random.nextInt(target.size())))));
            }
            int size = metadata.replicas().getOrDefault(id, List.of()).size();
            return Commands.moveReplicas(List.of(Commands.move(id, target.subList(0, Math.min(size, target.size())))));
        }

        /** Reports one of the steps that are due, or repeats an earlier report. */
        void advance() {
            List<Reassignment> inProgress =
                    new ArrayList<>(image().membership().reassignments().values());
            if (!inProgress.isEmpty()) {
                Reassignment step = inProgress.get(random.nextInt(inProgress.size()));
                metadata.accept(Commands.stepDone(step));
            }
        }

        /** Completes all reassignments by reporting their steps. Fails if they do not terminate. */
        void finish() {
            deleteAndPlan();
            for (int i = 0; !image().membership().reassignments().isEmpty(); i++) {
                assertThat(i).as("steps to the end of %s", image().membership()).isLessThan(10_000);
                image().membership().reassignments().values().forEach(step -> metadata.accept(Commands.stepDone(step)));
                deleteAndPlan();
            }
        }

        private void deleteAndPlan() {
            image().membership()
                    .departed()
                    .forEach((id, nodeIds) ->
                            nodeIds.forEach(nodeId -> metadata.accept(Commands.replicaDeleted(id, nodeId))));
            metadata.plan();
        }

        List<Command> evenOut() {
            return Commands.planMoves(RebalancePlan.moves(image(), PlanInputs.NONE, Reassignment.Reason.BALANCE));
        }

        MetadataDraft draft() {
            return new MetadataDraft(image());
        }
    }

    @Property(tries = 1_000)
    void aPartitionKeepsItsNumberOfDifferentRegisteredReplicas(@ForAll long seed) {
        World world = new World(seed);

        for (int i = 0; i < STEPS; i++) {
            world.step();
            for (RegisteredTopic topic : world.image().topics().values()) {
                for (PartitionAssignment partition : topic.partitions()) {
                    assertThat(partition.replicationFactor())
                            .isIn(1, 3, 5)
                            .isGreaterThanOrEqualTo(topic.replicationFactor());
                    assertThat(partition.replicas())
                            .hasSize(partition.replicationFactor())
                            .doesNotHaveDuplicates();
                    assertThat(world.image().nodes().keySet()).containsAll(partition.replicas());
                }
            }
        }
    }

    @Property(tries = 1_000)
    void replicasChangeOneStepAtATimeAndOnlyAfterTheyWereCopied(@ForAll long seed) {
        World world = new World(seed);

        for (int i = 0; i < STEPS; i++) {
            Map<PartitionId, List<Integer>> before = Map.copyOf(world.metadata.replicas());
            Map<PartitionId, Reassignment> inProgress =
                    world.image().membership().reassignments();
            world.step();
            world.metadata.replicas().forEach((partition, now) -> {
                Set<Integer> added = new HashSet<>(now);
                before.getOrDefault(partition, now).forEach(added::remove);
                if (!added.isEmpty()) {
                    Reassignment step = Objects.requireNonNull(inProgress.get(partition));
                    assertThat(added).containsExactlyInAnyOrderElementsOf(step.incoming());
                    assertThat(step.phase()).isIn(Reassignment.Phase.ADDING, Reassignment.Phase.REVERTING);
                    assertThat(now).noneMatch(step.outgoing()::contains);
                }
            });
        }
    }

    @Property(tries = 1_000)
    void onlyNodesWhoseReplicaWasMovedAwayMustDeleteIt(@ForAll long seed) {
        World world = new World(seed);

        for (int i = 0; i < STEPS; i++) {
            MetadataImage before = world.image();
            Map<PartitionId, List<Integer>> held = Map.copyOf(world.metadata.replicas());
            world.step();
            MetadataImage after = world.image();
            world.metadata.replicas().forEach((partition, now) -> {
                now.forEach(nodeId -> assertThat(after.membership().hasLeft(partition, nodeId))
                        .isFalse());
                held.getOrDefault(partition, now).stream()
                        .filter(nodeId -> !now.contains(nodeId) && after.nodes().containsKey(nodeId))
                        .forEach(nodeId -> assertThat(after.membership().hasLeft(partition, nodeId))
                                .as("%s after %s", after, before)
                                .isTrue());
            });
        }
    }

    @Property(tries = 1_000)
    void aNodeReceivesTwoCopiesOfUnknownSizeAtATime(@ForAll long seed) {
        World world = new World(seed);

        for (int i = 0; i < STEPS; i++) {
            world.step();
            assertThat(world.image().membership().reassignments().values().stream()
                            .filter(step -> step.phase() == Reassignment.Phase.ADDING)
                            .flatMap(step -> step.incoming().stream())
                            .collect(Collectors.groupingBy(nodeId -> nodeId, Collectors.counting()))
                            .values())
                    .allMatch(copies -> copies <= 2);
        }
    }

    @Property(tries = 100)
    void theCountsOfEachNodeAreThoseOfItsPartitions(@ForAll long seed) {
        World world = new World(seed);

        for (int i = 0; i < STEPS; i++) {
            world.step();
            int nodeId = 1 + i % NODES;
            assertThat(world.heldBy(nodeId)).hasSize(world.image().replicasOn(nodeId));
            assertThat(world.metadata.replicas().values())
                    .filteredOn(replicas -> replicas.get(0) == nodeId)
                    .hasSize(world.image().leadersOn(nodeId));
        }
    }

    @Property(tries = 1_000)
    void allReassignmentsEndAndEmptyTheLeavingNodes(@ForAll long seed) {
        World world = new World(seed);
        for (int i = 0; i < STEPS; i++) {
            world.step();
        }

        world.finish();

        Set<Integer> leaving = world.image().membership().states().keySet();
        int staying = world.draft().activeNodes().size();
        world.metadata.replicas().forEach((partition, replicas) -> {
            if (replicas.size() <= staying) {
                assertThat(replicas).noneMatch(leaving::contains);
            }
        });
    }

    @Property(tries = 1_000)
    void anExecutedPlanLeavesTheClusterBalanced(@ForAll long seed) {
        World world = new World(seed);
        for (int i = 0; i < STEPS; i++) {
            world.step();
        }
        world.finish();

        world.evenOut().forEach(world.metadata::accept);
        world.finish();

        assertThat(world.evenOut()).isEmpty();
        Map<Integer, Long> held = world.metadata.replicas().values().stream()
                .flatMap(List::stream)
                .collect(Collectors.groupingBy(nodeId -> nodeId, Collectors.counting()));
        TreeSet<Long> counts = world.draft().activeNodes().stream()
                .map(nodeId -> held.getOrDefault(nodeId, 0L))
                .collect(Collectors.toCollection(TreeSet::new));
        assertThat(counts.isEmpty() || counts.last() - counts.first() <= 1)
                .as("replicas of active nodes: %s", held)
                .isTrue();
    }

    @Property(tries = 1_000)
    void anAcceptedCommandProposedAgainAtOnceChangesNothing(@ForAll long seed, @ForAll @IntRange(max = 5) int kind) {
        World world = new World(seed);
        for (int i = 0; i < STEPS; i++) {
            world.step();
        }
        PartitionId partition = world.partition().orElseThrow();
        Command command = switch (kind) {
            case 0 -> Commands.drainNode(2);
            case 1 -> Commands.undrainNode(2);
            case 2 -> Commands.removeNode(3, true);
            case 3 -> world.move(partition);
            case 4 -> Commands.cancelMove(partition);
            default -> Commands.rebuildReplica(partition, 1);
        };

        if (!MetadataFixture.isRefused(world.metadata.apply(command))) {
            MetadataImage first = world.image();
            MetadataReply again = world.metadata.apply(command);
            // If a cancelled move leaves a replica on a draining node, a new move of that replica starts at once.
            if (!command.getMembership().hasCancelMove()) {
                assertThat(MetadataFixture.isRefused(again)).isFalse();
            }
            assertThat(world.image()).isSameAs(first);
        }
    }

    @Property(tries = 50)
    void membershipCommandsRoundTrip(@ForAll long seed) {
        World world = new World(seed);
        for (int i = 0; i < STEPS; i++) {
            world.step();
        }
        PartitionId partition = world.partition().orElseThrow();
        List<Command> commands = new ArrayList<>(List.of(
                world.move(partition),
                Commands.cancelMove(partition),
                Commands.rebuildReplica(partition, 3),
                Commands.replicaDeleted(partition, 2),
                Commands.drainNode(1),
                Commands.undrainNode(2),
                Commands.removeNode(3, true),
                Commands.replicasBegun(2, List.of(partition)),
                Commands.replaceMetadataReplica(3, new UUID(7, 3)),
                Commands.metadataReplicaRemoved(4)));
        world.image().membership().reassignments().values().stream()
                .map(Commands::stepDone)
                .forEach(commands::add);

        for (Command command : commands) {
            assertThat(MetadataCodec.decodeCommand(MetadataCodec.encodeCommand(command, 1)))
                    .isEqualTo(command);
        }
    }

    @Property(tries = 1_000)
    void aNodeWithAnotherDirectoryIsAdmittedButNoneOfItsLostReplicasVotes(@ForAll long seed) {
        World world = new World(seed);
        for (int i = 0; i < STEPS; i++) {
            world.step();
        }
        int nodeId = world.image().nodes().firstKey();
        // The removal of a leaving node may complete first.
        Assume.that(world.image().membership().state(nodeId) != NodeState.LEAVING);
        UUID newDirectory = new UUID(9, 9);
        Command wiped = MetadataFixture.registration(nodeId, newDirectory, 9400 + nodeId, 9500 + nodeId);

        Optional<Set<PartitionId>> lost = Optional.empty();
        for (int i = 0; i < 1_000 && !isDone(world.metadata.accept(wiped)); i++) {
            if (lost.isEmpty()
                    && world.image().node(nodeId).orElseThrow().directoryId().equals(newDirectory)) {
                // No replica counts as new, so the start gate quarantines each. A single replica cannot be rebuilt,
                // and one whose partition has another change in progress is rebuilt when its node reports the
                // quarantine.
                assertThat(world.image().membership().blankOn(nodeId)).isEmpty();
                lost = Optional.of(world.heldBy(nodeId));
                lost.get()
                        .removeIf(partition -> world.image().replicas(partition).size() == 1
                                || world.image()
                                        .membership()
                                        .reassignment(partition)
                                        .filter(step -> !step.isRebuild() || !step.involves(nodeId))
                                        .isPresent());
            }
            world.metadata.accept(Commands.metadataReplicaRemoved(nodeId));
            world.metadata.plan();
            world.image().membership().reassignments().values().stream()
                    .filter(step -> step.phase() != Reassignment.Phase.WIPING || !step.adds(nodeId))
                    .forEach(step -> world.metadata.accept(Commands.stepDone(step)));
        }

        assertThat(world.image().node(nodeId))
                .as("after %s", world.image())
                .get()
                .extracting(RegisteredNode::directoryId)
                .isEqualTo(newDirectory);
        Set<PartitionId> awaited = world.heldBy(nodeId);
        awaited.retainAll(lost.orElseThrow());
        assertThat(awaited)
                .allSatisfy(partition -> assertThat(world.image().membership().reassignment(partition))
                        .get()
                        .matches(Reassignment::isRebuild)
                        .matches(step -> step.involves(nodeId)));
    }

    private static boolean isDone(MetadataReply reply) {
        if (reply instanceof MetadataReply.Refused refused) {
            assertThat(refused.refusal().code()).isEqualTo(ErrorCode.NOT_READY);
            return false;
        }
        return true;
    }
}
