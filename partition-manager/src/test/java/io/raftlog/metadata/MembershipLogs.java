package io.raftlog.metadata;

import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.Move;
import io.raftlog.metadata.v1.Recover;
import io.raftlog.metadata.v1.RegisterNode;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Generates the log in which nodes come and go, and replicas move. Most commands fit the state, and some nearly do. */
final class MembershipLogs {
    private final MetadataRecorder log;
    private final Random random;
    private long lastTopic;

    MembershipLogs(MetadataRecorder log) {
        this.log = log;
        this.random = log.random;
    }

    void record() {
        for (int cluster = 0; cluster < 250; cluster++) {
            log.newCluster(0);
            lastTopic = 0;
            int racks = log.oneOf(1, 2, 3);
            for (int node = log.oneOf(1, 2, 4, 5, 6, 6, 7, 7); node > 0; node--) {
                Command register = log.register(node, log.oneOf(0, 0, 0, 3), racks == 1 ? "" : "r" + node % racks);
                log.apply(log.oneIn(10) ? Commands.startsEnforcing(register) : register);
            }
            for (int i = 0; i < 100; i++) {
                log.apply(log.image().topics().isEmpty() && log.oneIn(2) ? create() : next());
            }
        }
        rareSteps();
        limits();
    }

    private Command next() {
        return switch (random.nextInt(50)) {
            case 0 -> log.oneIn(3) ? Commands.deleteTopic(log.topicId()) : create();
            case 1 -> Commands.alterTopic(log.topicId(), Map.of(), Set.of(), 3, true, List.of());
            case 2, 3, 4, 5 -> register();
            case 6, 7, 8, 9, 10, 11 -> Commands.moveReplicas(log.oneIn(6) ? List.of(move(), move()) : List.of(move()));
            case 12, 13, 14, 15, 16 -> Commands.planMoves(List.of(plan())).get(0);
            case 17, 18 -> Commands.cancelMove(partition());
            case 19, 20, 21, 22 -> rebuild();
            case 23 -> Commands.drainNode(node());
            case 24, 25 -> Commands.undrainNode(node());
            case 26 -> Commands.removeNode(node(), log.oneIn(2));
            case 27, 28 -> Commands.nodeDown(node());
            case 29 -> Commands.nodeUp(node());
            case 30 -> log.oneIn(2) ? Commands.maintenance(node(), random.nextInt(-1, 3)) : throttle();
            case 31 -> Commands.pauseMoves(log.oneIn(2));
            case 32 -> log.oneIn(2) ? Commands.replicasBegun(node(), List.of(partition())) : reserve();
            case 33 -> Commands.replicaDeleted(partition(), node());
            case 34 -> Commands.replaceMetadataReplica(node(), new UUID(0, log.node()));
            case 35, 36 ->
                Commands.metadataReplicaRemoved(
                        membership().lostMetadata().isEmpty()
                                ? log.node()
                                : log.pick(membership().lostMetadata().keySet()));
            case 37, 38 -> recover();
            default -> step().map(this::advance).orElseGet(() -> Commands.moveReplicas(List.of(move())));
        };
    }

    private ClusterMembership membership() {
        return log.image().membership();
    }

    private Optional<Reassignment> step() {
        return membership().reassignments().isEmpty()
                ? Optional.empty()
                : Optional.of(log.pick(membership().reassignments().values()));
    }

    /** Prefers a partition whose replicas are changing. */
    private PartitionId partition() {
        return step().filter(step -> log.oneIn(2))
                .map(Reassignment::partition)
                .orElseGet(() -> new PartitionId(log.topicId(), log.oneOf(0, 0, 0, 1, 1, 2)));
    }

    /** Prefers a node that a reassignment needs. */
    private int node() {
        List<Integer> needed = step().map(step -> log.oneOf(step.incoming(), step.outgoing(), step.target()))
                .orElse(List.of());
        return needed.isEmpty() || log.oneIn(3) ? log.node() : log.pick(needed);
    }

    private Command create() {
        Map<String, String> configs = log.oneIn(8) ? Map.of("min.insync.replicas", "3") : Map.of();
        return Commands.createTopic(
                MetadataFixture.topicId(++lastTopic),
                "t" + lastTopic,
                2,
                log.oneOf(1, 3, 3, 3, 5),
                configs,
                0,
                List.of());
    }

    private Command register() {
        int nodeId = log.oneIn(3) ? random.nextInt(1, 10) : node();
        Command.Builder command = log.register(nodeId, 0, log.image().rackOf(nodeId)).toBuilder();
        RegisterNode.Builder node = command.getRegisterNodeBuilder();
        log.image().node(nodeId).ifPresent(known -> node.setDirectoryId(ByteStrings.of(known.directoryId())));
        for (int changes = random.nextInt(3); changes > 0; changes--) {
            switch (random.nextInt(10)) {
                case 0 -> node.getRaftAddressBuilder().setHost("n" + log.node());
                case 1 -> node.setRack(log.oneOf("", "r0", "r1"));
                case 2 -> node.setRack("r9").setPreviousRack(log.image().rackOf(nodeId));
                case 3 -> node.setNewestLevel(random.nextInt(log.level + 2));
                default -> node.setDirectoryId(ByteStrings.of(new UUID(random.nextInt(3), nodeId)));
            }
        }
        return command.build();
    }

    private Command reserve() {
        String address = log.oneOf(
                "n" + random.nextInt(12) + ":9501",
                "n9:9501",
                "n9:0",
                "n_9:9501",
                "n9",
                "[::1]:1",
                "[::x]:1",
                "n".repeat(255) + ":1",
                "n".repeat(256) + ":1");
        return Commands.reserveNodeId(address, log.oneOf(-1, 0, 3, 8, 199, 200, 201));
    }

    private Command throttle() {
        String key = log.oneOf("leader", "follower", "other") + ".replication.throttled.rate";
        return Commands.throttleNode(log.node(), Map.of(key, (long) random.nextInt(-1, 3)));
    }

    private Move move() {
        PartitionId partition = partition();
        List<Integer> current = log.image().replicas(partition);
        Optional<Reassignment> inProgress = membership().reassignment(partition);
        List<Integer> target = new ArrayList<>(
                switch (random.nextInt(6)) {
                    case 0 -> inProgress.map(Reassignment::target).orElse(current);
                    case 1 -> current.subList(0, Math.max(0, current.size() - 2));
                    case 2 -> log.nodes(log.oneOf(1, 2, 3, 3, 5, 5));
                    default -> log.nodes(current.size());
                });
        return log.oneIn(target.size() == current.size() ? 3 : 8) == (target.size() == current.size())
                ? Commands.resize(partition, target)
                : Commands.move(partition, target);
    }

    private PlannedMove plan() {
        PartitionId partition = partition();
        List<Integer> current = log.image().replicas(partition);
        List<Integer> target = new ArrayList<>(current);
        Reassignment.Reason reason = log.oneOf(Reassignment.Reason.values());
        if (target.isEmpty() || log.oneIn(current.size() % 2 == 0 ? 2 : 6)) {
            target.add(log.oneIn(6) ? 0 : target.size(), log.node());
            reason = log.oneIn(6) ? reason : Reassignment.Reason.REPLENISH;
        } else if (log.oneIn(6)) {
            target = membership()
                    .reassignment(partition)
                    .map(Reassignment::target)
                    .orElse(log.nodes(2));
            reason = membership()
                    .reassignment(partition)
                    .map(Reassignment::reason)
                    .orElse(reason);
        } else {
            int inactive = IntStream.range(0, current.size())
                    .filter(i -> membership().state(current.get(i)) != NodeState.ACTIVE)
                    .findFirst()
                    .orElse(0);
            target.set(inactive, log.node());
        }
        return new PlannedMove(partition, log.oneIn(15) ? log.nodes(3) : current, target, reason);
    }

    private Command rebuild() {
        PartitionId partition = partition();
        List<Integer> replicas = log.image().replicas(partition);
        int nodeId = replicas.isEmpty() || log.oneIn(2) ? node() : log.pick(replicas);
        return log.oneIn(3)
                ? Commands.rebuildReplicaFirst(partition, nodeId)
                : Commands.rebuildReplica(partition, nodeId);
    }

    private Command advance(Reassignment step) {
        Reassignment reported = log.oneIn(8) ? step.in(log.oneOf(Reassignment.Phase.values())) : step;
        return (reported.phase() == Reassignment.Phase.QUEUED) != log.oneIn(10)
                ? Commands.startMoves(List.of(reported)).get(0)
                : Commands.stepDone(reported);
    }

    private Command recover() {
        List<Integer> lost = log.nodes(log.oneOf(0, 1, 1, 1, 2));
        Recover.Builder recover = Recover.newBuilder()
                .setVersion(log.image().version() - (log.oneIn(10) ? 1 : 0))
                .setMetadataLost(log.oneIn(4))
                .addAllLostNodes(lost);
        log.image().topics().values().stream()
                .flatMap(RegisteredTopic::partitionIds)
                .filter(partition -> Collections.disjoint(log.image().replicas(partition), lost) == log.oneIn(15))
                .forEach(partition -> recover.addSteps(MetadataCodec.toProto(recovery(partition, lost))));
        if (log.oneIn(4)) {
            recover.addStrays(Commands.replica(partition(), log.node()));
        }
        return Commands.recover(recover.build());
    }

    private Reassignment recovery(PartitionId partition, List<Integer> lost) {
        List<Integer> survivors = new ArrayList<>(log.image().replicas(partition));
        survivors.removeAll(lost);
        Reassignment.Phase phase =
                log.oneOf(Reassignment.Phase.RECOVERING, Reassignment.Phase.RECREATING, Reassignment.Phase.SHRINKING);
        int voters = phase == Reassignment.Phase.SHRINKING ? survivors.size() : Math.min(1, survivors.size());
        int defect = random.nextInt(80);
        return new Reassignment(
                defect == 0 ? new PartitionId(partition.topicId(), 9) : partition,
                defect == 1
                        ? log.oneOf(List.of(1, 1), List.<Integer>of())
                        : defect == 2 || voters == 0 ? log.nodes(1) : survivors.subList(0, voters),
                defect == 3 ? List.of(1) : List.of(),
                defect == 4 ? List.of(1) : List.of(),
                defect == 5 ? Reassignment.Phase.ADDING : phase,
                random.nextInt(9),
                log.oneIn(5) ? lost : survivors.subList(voters, survivors.size()),
                Reassignment.Reason.REQUESTED);
    }

    /** Sequences that are too long to come about by chance. */
    private void rareSteps() {
        PartitionId partition = new PartitionId(MetadataFixture.topicId(1), 0);
        for (int advances = 0; advances < 2; advances++) {
            withPartitionOn(List.of(1, 2, 3));
            log.apply(Commands.nodeDown(3));
            var repair = new PlannedMove(partition, List.of(1, 2, 3), List.of(1, 2, 4), Reassignment.Reason.NODE_DOWN);
            log.apply(Commands.planMoves(List.of(repair)).get(0));
            IntStream.range(0, advances).forEach(i -> start());
            log.apply(Commands.cancelMove(partition));
        }
        withPartitionOn(List.of(1, 2, 3));
        log.apply(Commands.moveReplicas(List.of(Commands.resize(partition, List.of(1)))));
        start();
        log.apply(Commands.rebuildReplica(partition, 1));
        log.apply(Commands.rebuildReplica(partition, 1));

        withPartitionOn(List.of(1, 2, 3));
        log.apply(Commands.pauseMoves(true));
        log.apply(Commands.rebuildReplica(partition, 3));
        for (int i = 0; i < 2; i++) {
            log.apply(Commands.stepDone(step().orElseThrow()));
        }
        log.apply(Commands.rebuildReplica(partition, 1));
        log.apply(Commands.nodeDown(3));
        for (List<Integer> target : List.of(List.of(4, 1, 2), List.of(1, 2, 4))) {
            var replenish = new PlannedMove(partition, List.of(1, 2), target, Reassignment.Reason.REPLENISH);
            log.apply(Commands.planMoves(List.of(replenish)).get(0));
        }
        log.apply(Commands.rebuildReplica(partition, 1));

        for (int capacity = 1; capacity <= 3; capacity++) {
            withPartitionOn(List.of(1));
            log.apply(log.register(2, capacity, ""));
            log.apply(Commands.createTopic(
                    MetadataFixture.topicId(2), "u", 2, 1, Map.of(), 0, List.of(List.of(1), List.of(2))));
            for (long topic = 1; topic <= 2; topic++) {
                var grown = new PartitionId(MetadataFixture.topicId(topic), 0);
                log.apply(Commands.moveReplicas(List.of(Commands.resize(grown, List.of(1, 2, 3)))));
            }
        }
    }

    private void withPartitionOn(List<Integer> nodes) {
        log.newCluster(5);
        log.apply(Commands.createTopic(MetadataFixture.topicId(1), "t", 1, nodes.size(), Map.of(), 0, List.of(nodes)));
    }

    private void start() {
        Commands.startMoves(List.copyOf(membership().reassignments().values())).forEach(log::apply);
    }

    private void limits() {
        log.newCluster(0);
        log.skipOver(IntStream.range(1, RegistrationRules.MAX_NODES).mapToObj(id -> log.register(id, 0, "")));
        for (int nodeId : List.of(200, 201, 200)) {
            log.apply(log.register(nodeId, nodeId, ""));
        }
        log.newCluster(1);
        for (int i = 0; i <= RegistrationRules.MAX_NODES + 1; i++) {
            log.apply(Commands.reserveNodeId("r" + i + ":9501", 0));
        }
        log.apply(log.register(Integer.MAX_VALUE, 0, ""));
        log.apply(Commands.reserveNodeId("last:9501", 0));

        log.newCluster(2);
        UUID topic = MetadataFixture.topicId(1);
        log.apply(Commands.createTopic(topic, "t", Commands.MAX_MOVES + 1, 1, Map.of(), 0, List.of()));
        for (int count : List.of(Commands.MAX_MOVES + 1, Commands.MAX_MOVES)) {
            Command moves = Commands.moveReplicas(IntStream.range(0, count)
                    .mapToObj(partition -> Commands.move(new PartitionId(topic, partition), List.of(2)))
                    .toList());
            log.apply(moves);
            Command.Builder plan = Commands.planMoves(List.of(plan())).get(0).toBuilder();
            var planned = plan.getMembershipBuilder().getPlanMovesBuilder();
            planned.addAllMoves(Collections.nCopies(count - 1, planned.getMoves(0)));
            log.apply(plan.build());
        }
    }
}
