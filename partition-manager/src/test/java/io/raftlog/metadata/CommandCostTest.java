package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.raftlog.format.Format;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.Planner;
import io.raftlog.metadata.plan.RepairPlan;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.tier.LongRunning;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A command holds the apply thread, so its cost must not grow with the partitions and moves that it leaves alone. */
class CommandCostTest {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final int DEAD = 7;

    /** A command, and the metadata that it is applied to. */
    private record Case(MetadataImage image, Command command) {
        /** The median increase of a counter, while the command is decoded and applied. */
        long cost(LongSupplier counter, int runs) {
            ByteBuffer bytes = MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL);
            return LongStream.range(0, runs)
                    .map(run -> {
                        var state = new MetadataState(image);
                        long before = counter.getAsLong();
                        state.apply(MetadataCodec.decodeCommand(bytes));
                        long cost = counter.getAsLong() - before;
                        assertThat(state.image().version()).isGreaterThan(image.version());
                        return cost;
                    })
                    .sorted()
                    .toArray()[runs / 2];
        }
    }

    @Test
    void aCommandAllocatesAboutTheSameWithThirtyTimesAsManyPartitionsAndMoves() {
        Map<String, Case> small = everydayCommands(cluster(10, 10, 20));
        Map<String, Case> large = everydayCommands(cluster(10, 300, 20));

        small.forEach((name, few) -> assertThat(
                        large.getOrDefault(name, few).cost(THREADS::getCurrentThreadAllocatedBytes, 3))
                .as(name)
                .isLessThan(3 * few.cost(THREADS::getCurrentThreadAllocatedBytes, 3)));
    }

    @Test
    @LongRunning("a benchmark: it prints the times for docs/reference/benchmarks.md")
    void aHundredNodesWithAHundredThousandPartitionsAreRepairedAndBalanced() {
        PlannedCluster cluster = cluster(100, 1_000, 100);
        System.out.println("partners of a node: " + cluster.partners());
        Map<String, Case> cases = new LinkedHashMap<>();
        for (int nodeId : cluster.activeNodes()) {
            List<PartitionId> held = new MetadataDraft(cluster.image()).partitionsOn(nodeId);
            cases.putIfAbsent(
                    "report 500 new replicas",
                    new Case(cluster.image(), Commands.replicasBegun(nodeId, held.subList(0, 500))));
            cluster.apply(Commands.replicasBegun(nodeId, held));
        }
        MetadataImage created = cluster.image();
        cases.put("create 1,000 partitions", new Case(created, cluster.creation(1_000, 3, List.of())));
        cases.put("create 10,000 partitions", new Case(created, cluster.creation(10_000, 3, List.of())));
        cases.put(
                "replace a disk",
                new Case(created, Commands.registerNode(PlannedCluster.node(1, 1, "a"), Format.NEWEST_LEVEL)));
        var leaving = new MetadataState(created);
        leaving.apply(Commands.removeNode(DEAD, true));
        cases.put(
                "queue 500 moves",
                new Case(
                        leaving.image(),
                        Planner.next(leaving.image(), PlanInputs.NONE).get(0)));
        cases.putAll(everydayCommands(cluster));
        cases.forEach((name, measured) -> {
            measured.cost(System::nanoTime, 30);
            System.out.printf("%-28s %7.2f ms%n", name, measured.cost(THREADS::getCurrentThreadCpuTime, 31) / 1e6);
        });
        timed("plan the repair", () -> RepairPlan.of(leaving.image(), PlanInputs.NONE));

        System.out.println("rounds of the repair: " + cluster.finish(PlannedCluster.silent(DEAD)));
        System.out.println("partners of a node: " + cluster.partners());
        cluster.add(1, created.rackOf(DEAD));
        timed("plan for a new node", () -> cluster.rebalancePlan(PlanInputs.NONE));
        cluster.rebalance(PlanInputs.NONE);
        System.out.println("partners of a node: " + cluster.partners());

        assertThat(cluster.image().nodes()).doesNotContainKey(DEAD);
        assertThat(cluster.spread(cluster.image()::replicasOn)).isLessThanOrEqualTo(2);
        assertThat(cluster.rebalancePlan(PlanInputs.NONE)).isEmpty();
    }

    private static void timed(String name, Runnable plan) {
        long before = THREADS.getCurrentThreadCpuTime();
        plan.run();
        System.out.printf("%-28s %7.2f ms%n", name, (THREADS.getCurrentThreadCpuTime() - before) / 1e6);
    }

    private static PlannedCluster cluster(int nodes, int topics, int partitions) {
        PlannedCluster cluster = new PlannedCluster().add(nodes, "a", "b", "c", "d", "e");
        for (int i = 0; i < topics; i++) {
            cluster.create(partitions, 3);
        }
        return cluster;
    }

    /** Begins to replace a dead node, and returns commands that may be applied meanwhile. */
    private static Map<String, Case> everydayCommands(PlannedCluster cluster) {
        Map<String, Case> cases = new LinkedHashMap<>();
        cases.put("remove a node", new Case(cluster.image(), Commands.removeNode(DEAD, true)));
        cluster.apply(Commands.removeNode(DEAD, true));
        cluster.plan(PlannedCluster.silent(DEAD));
        cluster.plan(PlannedCluster.silent(DEAD));
        MetadataImage image = cluster.image();
        Reassignment copy = cluster.copying().get(0);
        PartitionId id = copy.partition();
        cases.put("finish a copy", new Case(image, Commands.stepDone(copy)));
        cases.put("report a new replica", new Case(image, Commands.replicasBegun(DEAD, List.of(id))));
        cases.put("allocate producer ids", new Case(image, Commands.allocateProducerIds(1, 1_000)));
        cases.put("create 10 partitions", new Case(image, cluster.creation(10, 3, List.of())));
        cases.put(
                "configure a topic",
                new Case(
                        image,
                        Commands.alterTopic(id.topicId(), Map.of("retention.ms", "1"), Set.of(), 0, false, List.of())));
        cases.put("delete a topic", new Case(image, Commands.deleteTopic(id.topicId())));
        return cases;
    }
}
