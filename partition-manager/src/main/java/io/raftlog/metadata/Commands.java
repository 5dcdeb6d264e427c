package io.raftlog.metadata;

import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.v1.AllocateProducerIds;
import io.raftlog.metadata.v1.AlterGroupConfigs;
import io.raftlog.metadata.v1.AlterTopic;
import io.raftlog.metadata.v1.AlterTopicDefaults;
import io.raftlog.metadata.v1.AppendGroupRecords;
import io.raftlog.metadata.v1.AssignedNodes;
import io.raftlog.metadata.v1.Barrier;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.ChangeTransactions;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.CreateTopic;
import io.raftlog.metadata.v1.DeleteTopic;
import io.raftlog.metadata.v1.DirectoryOfNode;
import io.raftlog.metadata.v1.Maintenance;
import io.raftlog.metadata.v1.Move;
import io.raftlog.metadata.v1.MoveReplicas;
import io.raftlog.metadata.v1.NodeThrottles;
import io.raftlog.metadata.v1.OpenGroupLog;
import io.raftlog.metadata.v1.PlanMoves;
import io.raftlog.metadata.v1.RaiseLevel;
import io.raftlog.metadata.v1.Recover;
import io.raftlog.metadata.v1.RegisterNode;
import io.raftlog.metadata.v1.RemoveNode;
import io.raftlog.metadata.v1.ReplicaOfNode;
import io.raftlog.metadata.v1.ReplicasOfNode;
import io.raftlog.metadata.v1.ReserveNodeId;
import io.raftlog.metadata.v1.StartMoves;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Factory methods for the commands of the metadata group. The commands are documented in {@code metadata.proto} and
 * {@code membership.proto}.
 */
public final class Commands {

    /** The maximum number of moves in one command. It bounds how long the command holds the apply thread. */
    static final int MAX_MOVES = 500;

    private Commands() {}

    /** The lowest cluster level at which a command may be proposed. Below it, some nodes may not understand it. */
    public static int minLevel(Command command) {
        return switch (command.getCommandCase()) {
            // The level is raised one step at a time, so the cluster must be at the preceding level. The exception is a
            // new cluster without nodes, which may start at any level.
            case RAISE_LEVEL ->
                command.getRaiseLevel().getAbleNodesCount() == 0
                        ? 1
                        : command.getRaiseLevel().getLevel() - 1;
            default -> 1;
        };
    }

    /** Returns a refusal if a change needs a higher cluster level than the current one. */
    public static Optional<Refusal> checkLevel(int minLevel, int level) {
        return minLevel <= level
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.LEVEL_TOO_LOW,
                        "this needs cluster level " + minLevel + ", the cluster is at " + level,
                        "see which nodes to upgrade: raftlog cluster upgrade"));
    }

    public static Command registerNode(RegisteredNode node, int newestLevel) {
        return Command.newBuilder()
                .setRegisterNode(RegisterNode.newBuilder()
                        .setNodeId(node.nodeId())
                        .setDirectoryId(ByteStrings.of(node.directoryId()))
                        .setClientAddress(MetadataCodec.toProto(node.clientAddress()))
                        .setRaftAddress(MetadataCodec.toProto(node.raftAddress()))
                        .setMaxReplicas(node.maxReplicas())
                        .setReplicaLimit(node.replicaLimit())
                        .setRack(node.rack())
                        .setNewestLevel(newestLevel))
                .build();
    }

    /** Returns a copy of a {@link #registerNode} command that puts a cluster without nodes into the mode {@code enforce}. */
    public static Command startsEnforcing(Command registerNode) {
        return registerNode.toBuilder()
                .setRegisterNode(registerNode.getRegisterNode().toBuilder().setStartsEnforcing(true))
                .build();
    }

    /** Returns a copy of a {@link #registerNode} command that is accepted also if the node is registered in this rack. */
    public static Command leavingRack(Command registerNode, String previousRack) {
        return registerNode.toBuilder()
                .setRegisterNode(registerNode.getRegisterNode().toBuilder().setPreviousRack(previousRack))
                .build();
    }

    public static Command createTopic(
            UUID topicId,
            String name,
            int partitions,
            int replicationFactor,
            Map<String, String> configs,
            long createdAtMs,
            List<List<Integer>> assignments) {
        return Command.newBuilder()
                .setCreateTopic(CreateTopic.newBuilder()
                        .setTopicId(ByteStrings.of(topicId))
                        .setName(name)
                        .setPartitions(partitions)
                        .setReplicationFactor(replicationFactor)
                        .putAllConfigs(configs)
                        .setCreatedAtMs(createdAtMs)
                        .addAllAssignments(assignedNodes(assignments)))
                .build();
    }

    /**
     * Returns a copy of a {@link #createTopic} or {@link #alterTopic} command whose new replicas count for an owner, and
     * avoid the silent nodes.
     */
    public static Command placedFor(String owner, List<Integer> silentNodes, Command topicChange) {
        Command.Builder placed = topicChange.toBuilder();
        if (placed.hasCreateTopic()) {
            placed.getCreateTopicBuilder().setOwner(owner).addAllSilentNodes(silentNodes);
        } else {
            placed.getAlterTopicBuilder().setOwner(owner).addAllSilentNodes(silentNodes);
        }
        return placed.build();
    }

    public static Command alterTopic(
            UUID topicId,
            Map<String, String> setConfigs,
            Set<String> unsetConfigs,
            int partitions,
            boolean acceptKeyOrderBreak,
            List<List<Integer>> assignments) {
        return Command.newBuilder()
                .setAlterTopic(AlterTopic.newBuilder()
                        .setTopicId(ByteStrings.of(topicId))
                        .putAllSetConfigs(setConfigs)
                        .addAllUnsetConfigs(unsetConfigs)
                        .setPartitions(partitions)
                        .setAcceptKeyOrderBreak(acceptKeyOrderBreak)
                        .addAllAssignments(assignedNodes(assignments)))
                .build();
    }

    static List<AssignedNodes> assignedNodes(List<List<Integer>> assignments) {
        return assignments.stream()
                .map(nodes -> AssignedNodes.newBuilder().addAllNodeIds(nodes).build())
                .toList();
    }

    public static Command deleteTopic(UUID topicId) {
        return deleteTopic(topicId, List.of());
    }

    /** @param silentNodes the nodes that may miss the deletion; none below cluster level 3 */
    public static Command deleteTopic(UUID topicId, List<Integer> silentNodes) {
        return Command.newBuilder()
                .setDeleteTopic(DeleteTopic.newBuilder()
                        .setTopicId(ByteStrings.of(topicId))
                        .addAllSilentNodes(silentNodes))
                .build();
    }

    public static Command alterTopicDefaults(Map<String, String> set, Set<String> unset) {
        return Command.newBuilder()
                .setAlterTopicDefaults(
                        AlterTopicDefaults.newBuilder().putAllSetConfigs(set).addAllUnsetConfigs(unset))
                .build();
    }

    public static Command alterGroupConfigs(String groupId, Map<String, String> set, Set<String> unset, int maxGroups) {
        return Command.newBuilder()
                .setAlterGroupConfigs(AlterGroupConfigs.newBuilder()
                        .setGroupId(groupId)
                        .putAllSetConfigs(set)
                        .addAllUnsetConfigs(unset)
                        .setMaxGroups(maxGroups))
                .build();
    }

    /** @param id random and unpredictable, such as {@link UUID#randomUUID} */
    public static Command changeAccess(UUID id, ChangeAccess.Builder change) {
        return Command.newBuilder().setAccess(change.setId(ByteStrings.of(id))).build();
    }

    public static Command allocateProducerIds(int nodeId, int count) {
        return Command.newBuilder()
                .setAllocateProducerIds(
                        AllocateProducerIds.newBuilder().setNodeId(nodeId).setCount(count))
                .build();
    }

    public static Command barrier() {
        return Command.newBuilder().setBarrier(Barrier.getDefaultInstance()).build();
    }

    /**
     * A barrier at which every node takes a digest of its metadata.
     *
     * @param id random, and not 0
     */
    public static Command digestMarker(long id) {
        return Command.newBuilder()
                .setBarrier(Barrier.newBuilder().setDigestId(id))
                .build();
    }

    public static Command raiseLevel(int level, Set<Integer> ableNodes) {
        return Command.newBuilder()
                .setRaiseLevel(RaiseLevel.newBuilder().setLevel(level).addAllAbleNodes(new TreeSet<>(ableNodes)))
                .build();
    }

    /** Like {@link #raiseLevel(int, Set)}, and records the founding id if the level has one. */
    public static Command raiseLevel(int level, Set<Integer> ableNodes, FoundingId founding) {
        Command.Builder command = raiseLevel(level, ableNodes).toBuilder();
        if (level >= FoundingId.LEVEL) {
            command.getRaiseLevelBuilder().setFoundingId(ByteStrings.of(founding.uuid()));
        }
        return command.build();
    }

    static Command openGroupLog(long epoch) {
        return Command.newBuilder()
                .setOpenGroupLog(OpenGroupLog.newBuilder().setEpoch(epoch))
                .build();
    }

    static Command appendGroupRecords(long epoch, long baseOffset, List<GroupRecord> records) {
        var append = AppendGroupRecords.newBuilder().setEpoch(epoch).setBaseOffset(baseOffset);
        records.forEach(record -> append.addRecords(MetadataCodec.toProto(record)));
        return Command.newBuilder().setAppendGroupRecords(append).build();
    }

    public static Command changeTransactions(
            long sender, long number, long coordinator, List<TransactionChange> changes) {
        return Command.newBuilder()
                .setChangeTransactions(ChangeTransactions.newBuilder()
                        .setSender(sender)
                        .setNumber(number)
                        .setCoordinator(coordinator)
                        .addAllChanges(changes))
                .build();
    }

    /** Creates one move for a {@link #moveReplicas} command. */
    public static Move move(PartitionId partition, List<Integer> target) {
        return Move.newBuilder()
                .setPartition(PartitionIds.toProto(partition))
                .addAllTarget(target)
                .build();
    }

    public static Command moveReplicas(List<Move> moves) {
        return command(change().setMoveReplicas(MoveReplicas.newBuilder().addAllMoves(moves)));
    }

    /** Like {@link #move}, but the number of target nodes becomes the partition's replication factor. */
    public static Move resize(PartitionId partition, List<Integer> target) {
        return move(partition, target).toBuilder()
                .setSetsReplicationFactor(true)
                .build();
    }

    /** Returns the commands that {@linkplain #resize resize} partitions, in pieces; none if the list is empty. */
    public static List<Command> resizeAll(List<PlannedMove> moves) {
        return pieces(moves.stream()
                        .map(move -> resize(move.partition(), move.target()))
                        .toList())
                .map(Commands::moveReplicas)
                .toList();
    }

    /** Returns the commands that queue the moves of a plan, in pieces; none if it is empty. */
    public static List<Command> planMoves(List<PlannedMove> moves) {
        return pieces(moves.stream().map(MetadataCodec::toProto).toList())
                .map(piece ->
                        command(change().setPlanMoves(PlanMoves.newBuilder().addAllMoves(piece))))
                .toList();
    }

    /** Returns the commands that start queued reassignments, in pieces; none if the list is empty. */
    public static List<Command> startMoves(List<Reassignment> queued) {
        return pieces(queued.stream().map(MetadataCodec::toProto).toList())
                .map(piece ->
                        command(change().setStartMoves(StartMoves.newBuilder().addAllSteps(piece))))
                .toList();
    }

    private static <T> Stream<List<T>> pieces(List<T> moves) {
        return IntStream.iterate(0, first -> first < moves.size(), first -> first + MAX_MOVES)
                .mapToObj(first -> moves.subList(first, Math.min(moves.size(), first + MAX_MOVES)));
    }

    public static Command cancelMove(PartitionId partition) {
        return command(change().setCancelMove(PartitionIds.toProto(partition)));
    }

    /** Like {@link #rebuildReplica}, for a lost replica whose vote another rebuild {@linkplain Reassignment#needsVoteOf needs}. */
    public static Command rebuildReplicaFirst(PartitionId partition, int nodeId) {
        return command(change().setRebuildReplica(
                        replica(partition, nodeId).toBuilder().setOvertakes(true)));
    }

    public static Command rebuildReplica(PartitionId partition, int nodeId) {
        return command(change().setRebuildReplica(replica(partition, nodeId)));
    }

    public static Command stepDone(Reassignment step) {
        return command(change().setStepDone(MetadataCodec.toProto(step)));
    }

    public static Command replicaDeleted(PartitionId partition, int nodeId) {
        return command(change().setReplicaDeleted(replica(partition, nodeId)));
    }

    public static Command drainNode(int nodeId) {
        return command(change().setDrainNode(nodeId));
    }

    public static Command undrainNode(int nodeId) {
        return command(change().setUndrainNode(nodeId));
    }

    public static Command removeNode(int nodeId, boolean moveReplicas) {
        return command(
                change().setRemoveNode(RemoveNode.newBuilder().setNodeId(nodeId).setMoveReplicas(moveReplicas)));
    }

    public static Command replicasBegun(int nodeId, List<PartitionId> partitions) {
        var replicas = ReplicasOfNode.newBuilder().setNodeId(nodeId);
        partitions.forEach(partition -> replicas.addPartitions(PartitionIds.toProto(partition)));
        return command(change().setReplicasBegun(replicas));
    }

    public static Command replaceMetadataReplica(int nodeId, UUID directoryId) {
        var directory = DirectoryOfNode.newBuilder().setNodeId(nodeId).setDirectoryId(ByteStrings.of(directoryId));
        return command(change().setReplaceMetadataReplica(directory));
    }

    public static Command metadataReplicaRemoved(int nodeId) {
        return command(change().setMetadataReplicaRemoved(nodeId));
    }

    public static Command nodeDown(int nodeId) {
        return command(change().setNodeDown(nodeId));
    }

    public static Command nodeUp(int nodeId) {
        return command(change().setNodeUp(nodeId));
    }

    /** @param untilMs the end in the cluster's time, in milliseconds since the epoch; 0 ends the maintenance */
    public static Command maintenance(int nodeId, long untilMs) {
        return command(change().setMaintenance(
                        Maintenance.newBuilder().setNodeId(nodeId).setUntilMs(untilMs)));
    }

    public static Command pauseMoves(boolean paused) {
        return command(change().setPauseMoves(paused));
    }

    /** @param rates bytes per second by {@link ReplicationQuota#rateKey}; 0 deletes a rate */
    public static Command throttleNode(int nodeId, Map<String, Long> rates) {
        return command(change().setThrottleNode(
                        NodeThrottles.newBuilder().setNodeId(nodeId).putAllRates(rates)));
    }

    public static Command reserveNodeId(String raftAddress, int initialNodes) {
        return command(change().setReserveNodeId(
                        ReserveNodeId.newBuilder().setRaftAddress(raftAddress).setInitialNodes(initialNodes)));
    }

    static Command recover(Recover recover) {
        return command(change().setRecover(recover));
    }

    static ReplicaOfNode replica(PartitionId partition, int nodeId) {
        return ReplicaOfNode.newBuilder()
                .setPartition(PartitionIds.toProto(partition))
                .setNodeId(nodeId)
                .build();
    }

    private static ChangeMembership.Builder change() {
        return ChangeMembership.newBuilder();
    }

    private static Command command(ChangeMembership.Builder change) {
        return Command.newBuilder().setMembership(change).build();
    }
}
