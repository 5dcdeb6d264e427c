package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks placement and plans in clusters with random racks, topics and sizes. */
class PlanProperties {
    private static final long GIB = 1L << 30;

    private static final class World {
        final PlannedCluster cluster = new PlannedCluster();
        final Random random;
        final int racks;
        final Map<PartitionId, Long> sizes = new HashMap<>();

        World(long seed, int maxRacks) {
            random = new Random(seed);
            racks = 1 + random.nextInt(maxRacks);
            grow(7 + random.nextInt(10), racks);
            for (int topics = 1 + random.nextInt(4); topics > 0; topics--) {
                cluster.create(1 + random.nextInt(16), 1 + 2 * random.nextInt(3));
            }
            cluster.replicas().keySet().forEach(id -> sizes.put(id, random.nextLong(GIB << random.nextInt(6))));
        }

        void grow(int nodes, int rackCount) {
            for (int i = 0; i < nodes; i++) {
                cluster.add(1, "rack-" + random.nextInt(rackCount));
            }
        }

        int anyNode() {
            List<Integer> active = cluster.activeNodes();
            return active.get(random.nextInt(active.size()));
        }

        PlanInputs sized() {
            return PlannedCluster.inputs(Set.of(), Map.of(), sizes);
        }

        long racksOf(List<Integer> nodeIds) {
            return nodeIds.stream().map(cluster.image()::rackOf).distinct().count();
        }

        void assertAllRacksAreUsed(String after) {
            long all = racksOf(cluster.activeNodes());
            cluster.replicas()
                    .forEach((id, nodeIds) -> assertThat(racksOf(nodeIds))
                            .as("the racks of %s after %s", nodeIds, after)
                            .isEqualTo(Math.min(nodeIds.size(), all)));
        }
    }

    @Property(tries = 100)
    void aPartitionUsesAsManyRacksAsItCan(@ForAll long seed) {
        World world = new World(seed, 6);
        PlannedCluster cluster = world.cluster;
        world.assertAllRacksAreUsed("its creation");

        world.grow(1 + world.random.nextInt(3), world.racks + 1);
        cluster.rebalance(world.sized());
        world.assertAllRacksAreUsed("a rebalance");

        int drained = world.anyNode();
        cluster.apply(Commands.drainNode(drained));
        cluster.finish(world.sized());
        assertThat(cluster.image().replicasOn(drained)).isZero();
        world.assertAllRacksAreUsed("a drain");

        int dead = world.anyNode();
        cluster.apply(Commands.removeNode(dead, true));
        cluster.finish(PlannedCluster.silent(dead));
        assertThat(cluster.replicas().values())
                .filteredOn(nodeIds -> nodeIds.contains(dead))
                .allMatch(nodeIds -> nodeIds.size() == 1);
        world.assertAllRacksAreUsed("a death");
    }

    @Property(tries = 100)
    void aSilentNodeGetsANewReplicaOnlyIfItsRackHasNoOtherNodeForIt(@ForAll long seed) {
        World world = new World(seed, 6);
        PlannedCluster cluster = world.cluster;
        world.grow(world.random.nextInt(30), world.racks);
        cluster.rebalance(world.sized());
        List<Integer> silent = List.of(world.anyNode(), world.anyNode(), world.anyNode());
        Command creation = cluster.creation(50, 1 + 2 * world.random.nextInt(3), List.of());

        cluster.apply(Commands.placedFor("", silent, creation));

        world.assertAllRacksAreUsed("a creation with silent nodes");
        MetadataImage image = cluster.image();
        RegisteredTopic topic = image.topic(creation.getCreateTopic().getName()).orElseThrow();
        for (List<Integer> nodeIds : topic.replicas().values()) {
            List<String> racksWithSpare = cluster.activeNodes().stream()
                    .filter(nodeId -> !silent.contains(nodeId) && !nodeIds.contains(nodeId))
                    .map(image::rackOf)
                    .toList();
            assertThat(nodeIds).anyMatch(nodeId -> !silent.contains(nodeId));
            assertThat(nodeIds)
                    .filteredOn(silent::contains)
                    .noneMatch(nodeId -> racksWithSpare.contains(image.rackOf(nodeId)));
        }
    }

    @Property(tries = 100)
    void aSecondPlanIsEmpty(@ForAll long seed) {
        World world = new World(seed, 4);
        world.grow(world.random.nextInt(4), world.racks + 1);

        world.cluster.rebalance(world.sized());

        assertThat(world.cluster.image().membership().reassignments()).isEmpty();
        assertThat(world.cluster.rebalancePlan(world.sized())).isEmpty();
    }

    @Property(tries = 100)
    void inOneRackTheNodesDifferByAtMostOneReplicaOfEachTopicAndOfAll(@ForAll long seed) {
        World world = new World(seed, 1);
        PlannedCluster cluster = world.cluster;
        world.grow(world.random.nextInt(6), 1);

        cluster.rebalance(world.sized());

        assertThat(cluster.spread(cluster.image()::replicasOn)).isLessThan(2);
        assertThat(cluster.image().topics().values()).allMatch(topic -> cluster.spread(topic) < 2);
    }

    @Property(tries = 100)
    void aNodeReceivesNoMoreThanItHasRoomForAndASilentOneNothing(@ForAll long seed) {
        World world = new World(seed, 3);
        PlannedCluster cluster = world.cluster;
        world.grow(2, world.racks);
        Map<Integer, Long> room = new HashMap<>();
        cluster.activeNodes().forEach(nodeId -> room.put(nodeId, Math.max(0, world.random.nextLong(-GIB, 20 * GIB))));
        int silent = world.anyNode();
        PlanInputs inputs = PlannedCluster.inputs(Set.of(silent), room, world.sizes);

        Commands.planMoves(cluster.rebalancePlan(inputs)).forEach(cluster::apply);
        cluster.apply(Commands.drainNode(world.anyNode()));
        cluster.plan(inputs);

        Map<Integer, Long> received = new HashMap<>();
        cluster.image()
                .membership()
                .reassignments()
                .forEach((id, step) -> step.target().stream()
                        .filter(nodeId -> !cluster.image().replicas(id).contains(nodeId))
                        .forEach(nodeId -> received.merge(nodeId, world.sizes.getOrDefault(id, 0L), Long::sum)));
        assertThat(received)
                .doesNotContainKey(silent)
                .allSatisfy((nodeId, bytes) -> assertThat(bytes).isLessThan(room.getOrDefault(nodeId, 0L)));
    }
}
