package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.format.Format;
import io.raftlog.metadata.ClusterMembership;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.PlannedMove;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.RebalancePlan;
import io.raftlog.metadata.plan.RepairPlan;
import io.raftlog.metadata.plan.ResizePlan;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.CancelMoveRequest;
import io.raftlog.protocol.v1.CancelMoveResponse;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.ChangeNodeResponse;
import io.raftlog.protocol.v1.MoveReplicasRequest;
import io.raftlog.protocol.v1.MoveReplicasResponse;
import io.raftlog.protocol.v1.PauseMovesRequest;
import io.raftlog.protocol.v1.PauseMovesResponse;
import io.raftlog.protocol.v1.RaiseLevelResponse;
import io.raftlog.protocol.v1.ReplicaMove;
import io.raftlog.protocol.v1.ReserveNodeIdRequest;
import io.raftlog.protocol.v1.ReserveNodeIdResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * Moves replicas, drains and removes nodes, and raises the cluster level. A future completes once this node's copy of
 * the metadata contains the change. It does not wait for replicas to move.
 *
 * <p>Thread-safe.
 */
public final class MembershipHandler {
    private static final Duration MAX_MAINTENANCE = Duration.ofDays(30);

    private final MetadataAccess metadata;
    private final NodeLevels levels;
    private final Function<MetadataImage, CompletableFuture<PlanInputs>> planInputs;
    private final IntFunction<CompletableFuture<Integer>> retiredCopies;
    private final InstantSource clock;

    /**
     * @param planInputs fetches the silent nodes, the sizes and the free space for a plan
     * @param retiredCopies fetches how many retired copies a node keeps; 0 if it is silent
     * @param clock the cluster's time
     */
    public MembershipHandler(
            MetadataAccess metadata,
            NodeLevels levels,
            Function<MetadataImage, CompletableFuture<PlanInputs>> planInputs,
            IntFunction<CompletableFuture<Integer>> retiredCopies,
            InstantSource clock) {
        this.metadata = metadata;
        this.levels = levels;
        this.planInputs = planInputs;
        this.retiredCopies = retiredCopies;
        this.clock = clock;
    }

    public CompletableFuture<MoveReplicasResponse> move(MoveReplicasRequest request) {
        return inputsIf(request.getEvenOut() || request.hasTopic())
                .thenCompose(known -> change(image -> commands(request, image, known), request.getDryRun()))
                .thenApply(moves ->
                        MoveReplicasResponse.newBuilder().addAllMoves(moves).build());
    }

    private CompletableFuture<PlanInputs> inputsIf(boolean plans) {
        return plans ? planInputs.apply(metadata.image()) : CompletableFuture.completedFuture(PlanInputs.NONE);
    }

    private List<Command> commands(MoveReplicasRequest request, MetadataImage image, PlanInputs inputs) {
        if (request.getEvenOut()) {
            // The operator decides whether the nodes are fit for a rebalance, so a silent one is not left out.
            return Commands.planMoves(
                    RebalancePlan.moves(image, inputs.withoutSilence(), Reassignment.Reason.REQUESTED));
        }
        if (request.hasTopic()) {
            return resize(
                    metadata.requireTopic(request.getTopic(), image), request.getReplicationFactor(), image, inputs);
        }
        return List.of(Commands.moveReplicas(request.getMovesList().stream()
                .map(move -> Commands.move(partition(move.getTopic(), move.getPartition(), image), move.getToList()))
                .toList()));
    }

    private static List<Command> resize(
            RegisteredTopic topic, int replicationFactor, MetadataImage image, PlanInputs inputs) {
        RequestException.throwIfPresent(TopicRules.checkReplicationFactor(
                replicationFactor, image.nodes().size()));
        List<Command> commands = Commands.resizeAll(ResizePlan.moves(image, inputs, topic, replicationFactor)
                .orElseThrow(() -> new RequestException(
                        ErrorCode.INVALID_PLACEMENT,
                        "too few nodes can take " + replicationFactor + " replicas of \"" + topic.name()
                                + "\": the others are full, silent, drained or in maintenance",
                        "add or start a node, or free disk space; see the nodes: raftlog node list")));
        // A refusal of a later piece must come before the first one is applied.
        MetadataAccess.dryRun(image, commands);
        return commands;
    }

    /**
     * Moves one partition, as Kafka's AlterPartitionReassignments does (KIP-455).
     *
     * @param mayResize whether the replication factor may change (KIP-860)
     */
    public CompletableFuture<?> reassign(
            String topic, int partition, List<Integer> target, boolean mayResize, RequestMetadata request) {
        return request.freshImage().thenCompose(image -> {
            PartitionId id = partition(topic, partition, image);
            return metadata.change(Commands.moveReplicas(
                    List.of(mayResize ? Commands.resize(id, target) : Commands.move(id, target))));
        });
    }

    public CompletableFuture<CancelMoveResponse> cancel(CancelMoveRequest request) {
        return cancel(request.getTopic(), request.getPartition(), new RequestMetadata(metadata))
                .thenApply(cancelled -> CancelMoveResponse.getDefaultInstance());
    }

    /** Cancels the reassignment of a partition. Returns false if none was in progress. */
    public CompletableFuture<Boolean> cancel(String topic, int partition, RequestMetadata request) {
        return request.freshImage().thenCompose(image -> {
            PartitionId id = partition(topic, partition, image);
            return image.membership().reassignment(id).isPresent()
                    ? metadata.change(Commands.cancelMove(id)).thenApply(after -> true)
                    : CompletableFuture.completedFuture(false);
        });
    }

    public CompletableFuture<ChangeNodeResponse> changeNode(ChangeNodeRequest request) {
        int nodeId = request.getNodeId();
        Command command = switch (request.getChange()) {
            case DRAIN -> Commands.drainNode(nodeId);
            case UNDRAIN -> Commands.undrainNode(nodeId);
            case REMOVE -> Commands.removeNode(nodeId, false);
            case REMOVE_WITH_REPLICAS -> Commands.removeNode(nodeId, true);
            case MAINTENANCE -> Commands.maintenance(nodeId, maintenanceEnd(request.getMaintenanceMs()));
            case CHANGE_UNKNOWN, UNRECOGNIZED ->
                throw RequestException.invalid("this version does not support the requested node change");
        };
        BiFunction<MetadataImage, PlanInputs, List<Command>> ifRegistered = (image, inputs) -> {
            if (image.node(nodeId).isEmpty()) {
                throw new RequestException(
                        ErrorCode.UNKNOWN_NODE,
                        "there is no node " + nodeId + "; there are "
                                + image.nodes().keySet(),
                        "see the nodes: raftlog node list");
            }
            return withEvacuation(command, nodeId, image, inputs);
        };
        return inputsIf(request.getChange() != ChangeNodeRequest.Change.UNDRAIN
                        && request.getChange() != ChangeNodeRequest.Change.MAINTENANCE)
                .thenCompose(inputs -> request.getChange() == ChangeNodeRequest.Change.REMOVE
                        ? requireNoLastCopy(nodeId, inputs).thenApply(none -> inputs)
                        : CompletableFuture.completedFuture(inputs))
                .thenCompose(inputs -> change(image -> ifRegistered.apply(image, inputs), request.getDryRun()))
                .thenApply(moves ->
                        ChangeNodeResponse.newBuilder().addAllMoves(moves).build());
    }

    /**
     * Fails while a drained node that responds still has the files of former replicas. They may hold the last intact copy of a batch, and
     * an operator destroys the disk of a removed node.
     */
    private CompletableFuture<Void> requireNoLastCopy(int nodeId, PlanInputs inputs) {
        return metadata.freshImage().thenCompose(image -> {
            if (image.node(nodeId).isEmpty()
                    || image.replicasOn(nodeId) > 0
                    || inputs.silent().contains(nodeId)) {
                return CompletableFuture.completedFuture(null);
            }
            // A replica is retired before its departure is reported, so asking after this image misses none.
            long departed = image.membership().departed().values().stream()
                    .filter(nodeIds -> nodeIds.contains(nodeId))
                    .count();
            return retiredCopies.apply(nodeId).thenAccept(retired -> {
                if (departed + retired > 0) {
                    throw new RequestException(
                            ErrorCode.CHANGE_IN_PROGRESS,
                            "node " + nodeId + " keeps the files of " + Math.max(departed, retired)
                                    + " former replicas until their leaders have verified their own",
                            "wait for that: raftlog node drain " + nodeId
                                    + " --wait; or give these files up: raftlog node remove " + nodeId + " --dead");
                }
            });
        });
    }

    /**
     * Returns the command, followed by the moves that empty the node if the command makes it leave. The metadata leader
     * would plan them too, but the caller is to see them, or why there are none.
     */
    private static List<Command> withEvacuation(Command command, int nodeId, MetadataImage before, PlanInputs inputs) {
        List<Command> commands = new ArrayList<>(List.of(command));
        MetadataImage after = MetadataAccess.dryRun(before, commands);
        NodeState state = after.membership().state(nodeId);
        if (state == NodeState.ACTIVE || state == before.membership().state(nodeId)) {
            return commands;
        }
        RepairPlan plan = RepairPlan.of(after, PlanInputs.NONE);
        List<PartitionId> stranded = plan.stranded().stream()
                .filter(partition -> after.replicas(partition).contains(nodeId) && !hasReceiverSoon(partition, after))
                .toList();
        if (!stranded.isEmpty()) {
            throw new RequestException(
                    ErrorCode.INVALID_PLACEMENT,
                    "there is no other node for " + stranded.size() + " of the replicas on node " + nodeId
                            + ", starting with " + after.nameOf(stranded.get(0)),
                    "add a node first: raftlog local add, or start a server with a new node.id");
        }
        // If some replica has no receiver that responds and has room, its move is queued anyway, and waits for one.
        List<PlannedMove> all = movesOff(nodeId, plan);
        List<PlannedMove> feasible = movesOff(nodeId, RepairPlan.of(after, inputs));
        commands.addAll(Commands.planMoves(feasible.size() < all.size() ? all : feasible));
        return commands;
    }

    private static List<PlannedMove> movesOff(int nodeId, RepairPlan plan) {
        return plan.moves().stream().filter(move -> move.leaves(nodeId)).toList();
    }

    private long maintenanceEnd(long durationMs) {
        if (durationMs < 0 || durationMs > MAX_MAINTENANCE.toMillis()) {
            throw new RequestException(
                    ErrorCode.INVALID_REQUEST,
                    "a maintenance lasts between 0 and " + MAX_MAINTENANCE.toDays() + " days",
                    "for a longer absence, move the node's replicas away: raftlog node drain N");
        }
        return durationMs == 0 ? 0 : clock.millis() + durationMs;
    }

    public CompletableFuture<ReserveNodeIdResponse> reserveNodeId(ReserveNodeIdRequest request) {
        return metadata.change(Commands.reserveNodeId(request.getRaftAddress(), request.getInitialNodes()))
                .thenApply(after -> after.nodeIdAt(NodeAddress.parse(request.getRaftAddress()))
                        .orElseThrow(() -> new RequestException(
                                ErrorCode.CHANGE_IN_PROGRESS,
                                "another node has just taken the reserved id",
                                "try again")))
                .thenApply(nodeId ->
                        ReserveNodeIdResponse.newBuilder().setNodeId(nodeId).build());
    }

    public CompletableFuture<PauseMovesResponse> pauseMoves(PauseMovesRequest request) {
        return metadata.change(Commands.pauseMoves(request.getPaused()))
                .thenApply(after -> PauseMovesResponse.getDefaultInstance());
    }

    /** Whether a node can take a replica once it has deleted its obsolete one, or has got the metadata again. */
    private static boolean hasReceiverSoon(PartitionId partition, MetadataImage image) {
        ClusterMembership membership = image.membership();
        return image.nodes().keySet().stream()
                .filter(nodeId -> membership.state(nodeId) == NodeState.ACTIVE
                        && !image.replicas(partition).contains(nodeId))
                .anyMatch(nodeId -> membership.hasLeft(partition, nodeId)
                        || membership.lostMetadata().containsKey(nodeId));
    }

    /** Raises the cluster level to the highest one that every node supports. */
    public CompletableFuture<RaiseLevelResponse> raiseLevel() {
        return metadata.freshImage().thenCompose(this::raiseLevel);
    }

    private CompletableFuture<RaiseLevelResponse> raiseLevel(MetadataImage image) {
        Optional<Command> next = levels.next(image);
        if (next.isPresent()) {
            return metadata.change(next.get()).thenCompose(this::raiseLevel);
        }
        if (image.level() < Format.NEWEST_LEVEL) {
            Set<Integer> outdated = new TreeSet<>(image.nodes().keySet());
            outdated.removeAll(levels.able(image, image.level() + 1));
            throw new RequestException(
                    ErrorCode.LEVEL_TOO_LOW,
                    "the cluster stays at level " + image.level() + ": nodes " + outdated
                            + " do not support a higher level, or are unreachable",
                    "upgrade or start them first: raftlog cluster upgrade shows their versions");
        }
        return CompletableFuture.completedFuture(
                RaiseLevelResponse.newBuilder().setLevel(image.level()).build());
    }

    /** Plans commands from a fresh image and applies them. Returns the moves that they start. */
    private CompletableFuture<List<ReplicaMove>> change(Function<MetadataImage, List<Command>> plan, boolean dryRun) {
        return metadata.freshImage()
                .thenCompose(before -> metadata.compute(() -> plan.apply(before))
                        .thenCompose(commands -> dryRun
                                ? metadata.compute(() -> MetadataAccess.dryRun(before, commands))
                                : inOrder(before, commands))
                        .thenApply(after -> started(before, after)));
    }

    private CompletableFuture<MetadataImage> inOrder(MetadataImage before, List<Command> commands) {
        CompletableFuture<MetadataImage> applied = CompletableFuture.completedFuture(before);
        for (Command command : commands) {
            applied = applied.thenCompose(image -> metadata.change(command));
        }
        return applied;
    }

    private PartitionId partition(String name, int partition, MetadataImage image) {
        RegisteredTopic topic = metadata.requireTopic(name, image);
        RequestException.throwIfPresent(TopicRules.checkPartition(topic, partition));
        return topic.partitionId(partition);
    }

    /** All reassignments in progress, in the order of their topics' names. */
    static List<ReplicaMove> moves(MetadataImage image) {
        return describe(image.membership().reassignments().values(), image);
    }

    private static List<ReplicaMove> describe(Collection<Reassignment> steps, MetadataImage image) {
        List<ReplicaMove> moves = new ArrayList<>();
        for (Reassignment step : steps) {
            image.topic(step.partition().topicId())
                    .ifPresent(topic -> moves.add(describe(
                                    topic, step.partition().partition(), step.target())
                            .setIncoming(first(step.incoming()))
                            .setOutgoing(first(step.outgoing()))
                            .setPhase(phase(step))
                            .setReason(ReplicaMove.Reason.valueOf(step.reason().name()))
                            .build()));
        }
        moves.sort(Comparator.comparing(ReplicaMove::getTopic));
        return moves;
    }

    private static int first(List<Integer> nodeIds) {
        return nodeIds.isEmpty() ? Reassignment.NO_NODE : nodeIds.get(0);
    }

    private static ReplicaMove.Phase phase(Reassignment step) {
        return switch (step.phase()) {
            case QUEUED -> ReplicaMove.Phase.QUEUED;
            case ADDING -> step.incoming().isEmpty() ? ReplicaMove.Phase.REMOVING : ReplicaMove.Phase.COPYING;
            case REVERTING -> ReplicaMove.Phase.REVERTING;
            case REMOVING -> ReplicaMove.Phase.REMOVING;
            case WIPING -> ReplicaMove.Phase.WIPING;
            case RECOVERING, RECREATING, SHRINKING -> ReplicaMove.Phase.RECOVERING;
        };
    }

    /**
     * Returns the reassignments that a change has started. The result also includes partitions whose replicas were only
     * reordered.
     */
    private static List<ReplicaMove> started(MetadataImage before, MetadataImage after) {
        List<ReplicaMove> started = describe(
                after.membership().reassignments().values().stream()
                        .filter(step -> before.membership()
                                .reassignment(step.partition())
                                .filter(earlier -> earlier.target().equals(step.target()))
                                .isEmpty())
                        .toList(),
                after);
        for (RegisteredTopic topic : before.topics().values()) {
            RegisteredTopic changed = after.topic(topic.id()).orElse(topic);
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                List<Integer> replicas = changed.partitions().get(partition).replicas();
                if (!replicas.equals(topic.partitions().get(partition).replicas())) {
                    started.add(describe(topic, partition, replicas).build());
                }
            }
        }
        return started;
    }

    private static ReplicaMove.Builder describe(RegisteredTopic topic, int partition, List<Integer> target) {
        return ReplicaMove.newBuilder()
                .setTopic(topic.name())
                .setPartition(partition)
                .addAllFrom(topic.partitions().get(partition).replicas())
                .addAllTo(target);
    }
}
