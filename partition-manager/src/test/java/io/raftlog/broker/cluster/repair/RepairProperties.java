package io.raftlog.broker.cluster.repair;

import static io.raftlog.broker.cluster.repair.SimulatedCluster.DEFAULTS;
import static io.raftlog.broker.cluster.repair.SimulatedCluster.DOWN_AFTER;
import static io.raftlog.broker.cluster.repair.SimulatedCluster.TICK;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.NodeState;
import io.raftlog.tier.LongRunning;
import java.time.Duration;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** The laws of a cluster that repairs and balances itself, checked on a {@link SimulatedCluster}. */
class RepairProperties {
    private static final int RACKS = 3;
    private static final int VOTERS = 5;

    @Property(tries = 10)
    void aNodeThatFlapsCausesNoMove(@ForAll long seed) {
        var random = new Random(seed);
        var cluster = new SimulatedCluster(6, 1, DEFAULTS).withTopics(1, 12);
        MetadataImage before = cluster.image();

        for (int i = 0; i < 8; i++) {
            cluster.stop(6);
            cluster.run(TICK.multipliedBy(random.nextLong(DOWN_AFTER.dividedBy(TICK))));
            cluster.start(6);
            cluster.run(TICK.multipliedBy(random.nextInt(3)));
        }

        assertThat(cluster.image()).isEqualTo(before);
    }

    @Property(tries = 10)
    void afterAnyFaultsTheClusterEndsBalancedWithAllReplicas(@ForAll long seed) {
        var random = new Random(seed);
        int racks = random.nextBoolean() ? 1 : RACKS;

        endsBalanced(new SimulatedCluster(9, racks, DEFAULTS).withTopics(3, 15), racks, random);
    }

    @LongRunning("simulates days of a hundred nodes")
    @Property(tries = 1, shrinking = ShrinkingMode.OFF)
    void soDoesAClusterOfAHundredNodesAndThirtyThousandPartitions(@ForAll long seed) {
        endsBalanced(new SimulatedCluster(100, RACKS, DEFAULTS).withTopics(100, 300), RACKS, new Random(seed));
    }

    @LongRunning("simulates up to a hundred nodes")
    @Example
    void repairGetsFasterWithMoreNodes() {
        List<Duration> times = IntStream.of(6, 25, 100)
                .mapToObj(nodes -> {
                    // Each node holds 900 replicas, whatever the size of the cluster.
                    var cluster = new SimulatedCluster(nodes, 1, DEFAULTS).withTopics(nodes, 300);
                    cluster.stop(nodes);
                    cluster.runUntil(() -> cluster.state(nodes) == NodeState.DOWN);
                    return cluster.runUntil(() -> cluster.image().replicasOn(nodes) == 0);
                })
                .toList();

        assertThat(times.get(1)).as("%s", times).isLessThan(times.get(0).dividedBy(2));
        assertThat(times.get(2)).as("%s", times).isLessThanOrEqualTo(times.get(1));
    }

    /** Injects random faults, and heals all except the loss of one node. */
    static void endsBalanced(SimulatedCluster cluster, int racks, Random random) {
        // Each response is followed by a comparison of all partitions, so most observers get one only rarely.
        IntStream.of(1, 10, 200).forEach(ticks -> cluster.feed.addObserver(new Random(random.nextLong()), ticks));
        int others = cluster.image().nodes().size() - VOTERS - 3;
        IntStream.range(0, others).forEach(number -> cluster.feed.addObserver(new Random(number), 200));
        for (int i = 0; i < 12; i++) {
            int nodes = cluster.image().nodes().size();
            int node = random.nextInt(1, nodes + 1);
            switch (random.nextInt(10)) {
                case 0, 1, 2 -> cluster.stop(node);
                case 3 -> IntStream.rangeClosed(1, nodes).forEach(cluster::start);
                case 4 ->
                    cluster.stop(IntStream.rangeClosed(1, nodes)
                            .filter(id -> id % RACKS == node % RACKS)
                            .toArray());
                case 5 -> cluster.addNode();
                case 6 -> cluster.electLeader();
                case 7 -> cluster.fullDisks.add(node);
                case 8 -> cluster.accept(Commands.maintenance(node, cluster.nowMs + DOWN_AFTER.toMillis() * 2));
                default -> cluster.accept(Commands.pauseMoves(random.nextBoolean()));
            }
            cluster.run(TICK.multipliedBy(random.nextInt(45)));
        }
        cluster.image().nodes().keySet().forEach(cluster::start);
        cluster.fullDisks.clear();
        cluster.accept(Commands.pauseMoves(false));
        int lost = random.nextInt(1, cluster.image().nodes().size() + 1);
        cluster.stop(lost);

        cluster.runUntil(
                () -> cluster.image().membership().repair().maintenance().isEmpty());
        cluster.settle();
        cluster.feed.catchUp();

        MetadataImage image = cluster.image();
        assertThat(cluster.moves()).isEmpty();
        assertThat(image.membership().states()).containsOnlyKeys(lost);
        assertThat(cluster.placement())
                .allMatch(nodes -> nodes.size() == 3 && !nodes.contains(lost), "has three live replicas")
                .allMatch(nodes -> nodes.stream().map(image::rackOf).distinct().count() == racks, "uses all racks");
        // Each rack holds a replica of every partition, so only the nodes of one rack can be equal.
        for (IntSummaryStatistics rack : image.nodes().keySet().stream()
                .filter(cluster::isAlive)
                .collect(Collectors.groupingBy(image::rackOf, Collectors.summarizingInt(image::replicasOn)))
                .values()) {
            assertThat((double) rack.getMax() - rack.getMin())
                    .as("%s", rack)
                    .isLessThanOrEqualTo(Math.max(1, 0.11 * rack.getAverage()));
        }
    }
}
