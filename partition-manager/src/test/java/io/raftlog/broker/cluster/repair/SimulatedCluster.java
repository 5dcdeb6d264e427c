package io.raftlog.broker.cluster.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.RepairSettings;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.plan.Planner;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The real metadata rules, feed, planner and controller, with simulated nodes in virtual time. In each tick the leader decides
 * once, and the copies of the previous tick complete if their receiver and a majority of their partition are alive.
 */
final class SimulatedCluster {
    static final Duration TICK = Duration.ofSeconds(30);
    static final Duration DOWN_AFTER = Duration.ofMinutes(15);
    static final RepairSettings DEFAULTS = new RepairSettings(DOWN_AFTER, true, Duration.ofMinutes(5));

    /** The reasons of all moves so far. */
    final Set<Reassignment.Reason> reasons = EnumSet.noneOf(Reassignment.Reason.class);

    final SimulatedFeed feed = new SimulatedFeed();
    final Set<Integer> fullDisks = new HashSet<>();
    /** The room of each full disk. */
    long roomWhenFull;
    /** The nodes that only the metadata leader does not hear. */
    final Set<Integer> heardByOtherVoters = new HashSet<>();

    ToLongFunction<PartitionId> sizeOf = partition -> 100 << 20;
    List<StatusNotice> notices = List.of();
    long nowMs;
    int copies;

    private final RepairSettings settings;
    private final int racks;
    private final Map<Integer, Long> silentSinceMs = new TreeMap<>();
    private RepairController controller;
    private MetadataImage sized = MetadataImage.EMPTY;
    private final Map<Integer, Map<PartitionId, Long>> sizesByNode = new HashMap<>();
    private final Map<PartitionId, Long> sizes = new HashMap<>();

    /** @param racks node n is in rack n modulo this number */
    SimulatedCluster(int nodes, int racks, RepairSettings settings) {
        this.settings = settings;
        this.racks = racks;
        this.controller = new RepairController(settings, 0);
        accept(Commands.raiseLevel(Format.NEWEST_LEVEL, Set.of()));
        for (int i = 0; i < nodes; i++) {
            addNode();
        }
    }

    int addNode() {
        int id = image().nodes().size() + 1;
        var address = new NodeAddress("node" + id, 9501);
        accept(Commands.registerNode(
                new RegisteredNode(
                        id, new UUID(0, id), address, address, 50_000, "", racks == 1 ? "" : "rack-" + id % racks),
                Format.NEWEST_LEVEL));
        return id;
    }

    SimulatedCluster withTopics(int topics, int partitions) {
        for (int i = 0; i < topics; i++) {
            int number = image().topics().size() + 1;
            accept(Commands.createTopic(
                    PartitionId.toTopicId(UUID.nameUUIDFromBytes(("t" + number).getBytes(StandardCharsets.UTF_8))),
                    "t" + number,
                    partitions,
                    3,
                    Map.of(),
                    0,
                    List.of()));
        }
        return this;
    }

    MetadataImage image() {
        return feed.image();
    }

    NodeState state(int nodeId) {
        return image().membership().state(nodeId);
    }

    Collection<Reassignment> moves() {
        return image().membership().reassignments().values();
    }

    List<List<Integer>> placement() {
        return image().topics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .map(partition -> partition.replicas())
                .toList();
    }

    long bytesOn(int nodeId) {
        return sizesOn(nodeId).values().stream().mapToLong(Long::longValue).sum();
    }

    void accept(Command command) {
        assertThat(feed.commit(command)).isNotInstanceOf(MetadataReply.Refused.class);
    }

    void stop(int... nodeIds) {
        for (int nodeId : nodeIds) {
            silentSinceMs.putIfAbsent(nodeId, nowMs);
        }
    }

    void start(int nodeId) {
        silentSinceMs.remove(nodeId);
    }

    boolean isAlive(int nodeId) {
        return !silentSinceMs.containsKey(nodeId);
    }

    void electLeader() {
        controller = new RepairController(settings, nowMs);
    }

    void run(Duration time) {
        for (long end = nowMs + time.toMillis(); nowMs < end; ) {
            tick();
        }
    }

    /** Returns the virtual time that it took. Fails after a virtual day. */
    Duration runUntil(BooleanSupplier condition) {
        long began = nowMs;
        while (!condition.getAsBoolean()) {
            assertThat(nowMs - began)
                    .as(() -> notices + ", " + moves().size() + " moves")
                    .isLessThan(Duration.ofDays(1).toMillis());
            tick();
        }
        return Duration.ofMillis(nowMs - began);
    }

    /** Runs until the metadata has not changed for longer than any delay of the controller. */
    void settle() {
        MetadataImage before;
        int rounds = 0;
        do {
            assertThat(rounds++).as("rounds in which replicas have moved").isLessThan(100);
            before = image();
            run(DOWN_AFTER.plus(TICK.multipliedBy(2)));
        } while (image().version() != before.version());
    }

    private void tick() {
        nowMs += TICK.toMillis();
        completeSteps();
        RepairController.Decision decision = controller.decide(image(), observe());
        notices = decision.notices();
        decision.commands().forEach(this::accept);
        for (int pass = 0; pass < 2; pass++) {
            // A node plans again for each new image, so a move starts in the tick in which it was queued.
            Planner.next(image(), decision.inputs()).forEach(this::accept);
        }
        moves().forEach(move -> reasons.add(move.reason()));
        feed.tick();
    }

    private void completeSteps() {
        for (Reassignment step : List.copyOf(moves())) {
            List<Integer> replicas = image().replicas(step.partition());
            boolean adding = step.phase() == Reassignment.Phase.ADDING;
            if (step.phase() != Reassignment.Phase.QUEUED
                    && 2 * replicas.stream().filter(this::isAlive).count() > replicas.size()
                    && (!adding || step.incoming().stream().allMatch(this::isAlive))) {
                accept(Commands.stepDone(step));
                copies += adding ? 1 : 0;
            }
        }
        List<Command> deletions = new ArrayList<>();
        image().membership()
                .departed()
                .forEach((partition, nodeIds) -> nodeIds.stream()
                        .filter(this::isAlive)
                        .forEach(nodeId -> deletions.add(Commands.replicaDeleted(partition, nodeId))));
        deletions.forEach(this::accept);
    }

    private RepairController.Observation observe() {
        if (sized.version() != image().version()) {
            measure();
        }
        Map<Integer, Long> silence = new HashMap<>();
        silentSinceMs.forEach((nodeId, since) -> silence.put(nodeId, nowMs - since));
        Map<Integer, Long> silenceOfOthers = new HashMap<>(silence);
        silenceOfOthers.keySet().removeAll(heardByOtherVoters);
        List<Integer> alive =
                image().nodes().keySet().stream().filter(this::isAlive).toList();
        Map<Integer, NodeReport> reports = new HashMap<>();
        alive.forEach(nodeId -> reports.put(
                nodeId,
                new NodeReport(
                        true,
                        fullDisks.contains(nodeId) ? roomWhenFull : 1L << 50,
                        nodeId.equals(alive.get(0)) ? silence : silenceOfOthers,
                        sizesOn(nodeId))));
        MetadataImage image = image();
        return new RepairController.Observation(
                nowMs,
                nowMs,
                alive.stream().limit(3).collect(Collectors.toSet()),
                silence,
                new ClusterReport(reports, sizes),
                partition -> image.replicas(partition).stream()
                        .filter(this::isAlive)
                        .findFirst()
                        .orElse(0));
    }

    /** Updates the sizes of the partitions whose replicas have changed. No topic is deleted or grows. */
    private void measure() {
        for (RegisteredTopic topic : image().topics().values()) {
            Optional<RegisteredTopic> measured = sized.topic(topic.id());
            for (int number = 0; number < topic.partitions().size(); number++) {
                List<Integer> now = topic.partitions().get(number).replicas();
                List<Integer> before = measured.isEmpty()
                        ? List.of()
                        : measured.get().partitions().get(number).replicas();
                if (!now.equals(before)) {
                    PartitionId partition = topic.partitionId(number);
                    long bytes = sizeOf.applyAsLong(partition);
                    sizes.put(partition, bytes);
                    before.forEach(nodeId -> sizesOn(nodeId).remove(partition));
                    now.forEach(nodeId -> sizesOn(nodeId).put(partition, bytes));
                }
            }
        }
        sized = image();
    }

    private Map<PartitionId, Long> sizesOn(int nodeId) {
        return sizesByNode.computeIfAbsent(nodeId, id -> new HashMap<>());
    }
}
