package io.raftlog.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftlog.format.Format;
import io.raftlog.metadata.access.AccessCodec;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.v1.ReplicaOfNode;
import io.raftlog.metadata.v1.Snapshot;
import io.raftlog.metadata.v1.SnapshotGroupConfigs;
import io.raftlog.metadata.v1.SnapshotGroupRecord;
import io.raftlog.metadata.v1.SnapshotMembership;
import io.raftlog.metadata.v1.SnapshotNode;
import io.raftlog.metadata.v1.SnapshotPartition;
import io.raftlog.metadata.v1.SnapshotTopic;
import io.raftlog.metadata.v1.SnapshotTransaction;
import io.raftlog.metadata.v1.SnapshotTransactionSender;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/** Serializes snapshots of the metadata; see {@code metadata.proto}. */
final class MetadataSnapshotCodec {
    /** A snapshot stores a phase as its index in this list, so new phases must be appended. */
    private static final List<Transaction.Phase> PHASES = List.of(
            Transaction.Phase.EMPTY,
            Transaction.Phase.ONGOING,
            Transaction.Phase.PREPARE_COMMIT,
            Transaction.Phase.PREPARE_ABORT,
            Transaction.Phase.COMPLETE_COMMIT,
            Transaction.Phase.COMPLETE_ABORT);

    private MetadataSnapshotCodec() {}

    static ByteBuffer encode(MetadataSnapshot snapshot) {
        return toProto(snapshot).toByteString().asReadOnlyByteBuffer();
    }

    /** Equal states give equal messages, except for the order of the group records. {@link DigestMarker} relies on that. */
    static Snapshot toProto(MetadataSnapshot snapshot) {
        MetadataImage image = snapshot.image();
        Snapshot.Builder builder = Snapshot.newBuilder()
                .setTerm(snapshot.applied().term())
                .setIndex(snapshot.applied().index())
                .setVersion(image.version())
                .setLevel(image.level())
                .putAllTopicDefaults(new TreeMap<>(image.topicDefaults()))
                .setNextProducerId(image.nextProducerId())
                .setMembership(encode(image.membership()));
        image.founding().ifPresent(id -> builder.setFoundingId(ByteStrings.of(id.uuid())));
        image.nodes().values().forEach(node -> builder.addNodes(encode(node)));
        image.topics().values().forEach(topic -> builder.addTopics(encode(topic)));
        image.deletedTopics().stream().map(ByteStrings::of).forEach(builder::addDeletedTopics);
        image.groupConfigs()
                .byGroup()
                .forEach((groupId, configs) -> builder.addGroupConfigs(
                        SnapshotGroupConfigs.newBuilder().setGroupId(groupId).putAllConfigs(new TreeMap<>(configs))));
        if (image.access().revision() > 0) {
            builder.setAccess(AccessCodec.encode(image.access()));
        }
        encode(snapshot.groups(), builder);
        snapshot.transactions().stream()
                .sorted(Comparator.comparing(Transaction::id))
                .map(MetadataSnapshotCodec::encode)
                .forEach(builder::addTransactions);
        snapshot.transactionSenders()
                .forEach((sender, number) -> builder.addTransactionSenders(
                        SnapshotTransactionSender.newBuilder().setSender(sender).setNumber(number)));
        return builder.build();
    }

    /** Throws {@link IllegalArgumentException} for invalid content. */
    static MetadataSnapshot decode(ByteBuffer bytes) {
        Snapshot snapshot;
        try {
            snapshot = Snapshot.parseFrom(bytes.duplicate());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not a snapshot of the metadata", e);
        }
        if (snapshot.getLevel() > Format.NEWEST_LEVEL) {
            throw new IllegalArgumentException("metadata of cluster level " + snapshot.getLevel()
                    + ", this version supports level " + Format.NEWEST_LEVEL + ": upgrade this node");
        }
        if (snapshot.getLevel() < 1) {
            throw new IllegalArgumentException("metadata without a cluster level");
        }
        var nodes = new TreeMap<Integer, RegisteredNode>();
        snapshot.getNodesList().forEach(node -> nodes.put(node.getNodeId(), decode(node)));
        Map<String, String> defaults = Map.copyOf(snapshot.getTopicDefaultsMap());
        Topics topics = Topics.of(
                snapshot.getTopicsList().stream()
                        .map(topic -> decode(topic, defaults))
                        .toList(),
                defaults);
        var groupConfigs = new TreeMap<String, Map<String, String>>();
        snapshot.getGroupConfigsList()
                .forEach(group -> groupConfigs.put(group.getGroupId(), Map.copyOf(group.getConfigsMap())));
        var senders = new LinkedHashMap<Long, Long>();
        snapshot.getTransactionSendersList().forEach(sender -> senders.put(sender.getSender(), sender.getNumber()));
        return new MetadataSnapshot(
                new EntryPosition(snapshot.getTerm(), snapshot.getIndex()),
                new MetadataImage(
                        snapshot.getVersion(),
                        snapshot.getLevel(),
                        FoundingId.fromProto(snapshot.getFoundingId()),
                        nodes,
                        decode(snapshot.getMembership()),
                        topics,
                        snapshot.getDeletedTopicsList().stream()
                                .map(ByteStrings::uuid)
                                .collect(Collectors.toCollection(LinkedHashSet::new)),
                        new GroupConfigs(groupConfigs),
                        snapshot.hasAccess() ? AccessCodec.decode(snapshot.getAccess()) : AccessImage.EMPTY,
                        snapshot.getNextProducerId()),
                decodeGroups(snapshot),
                snapshot.getTransactionsList().stream()
                        .map(MetadataSnapshotCodec::decode)
                        .toList(),
                senders);
    }

    private static void encode(GroupLogImage groups, Snapshot.Builder builder) {
        builder.setGroupLogEpoch(groups.epoch()).setGroupLogEndOffset(groups.endOffset());
        for (GroupLogImage.Kept kept : groups.records()) {
            builder.addGroupRecords(SnapshotGroupRecord.newBuilder()
                    .setOffset(kept.offset())
                    .setRecord(MetadataCodec.toProto(kept.record())));
        }
    }

    private static GroupLogImage decodeGroups(Snapshot snapshot) {
        return new GroupLogImage(
                snapshot.getGroupLogEpoch(),
                snapshot.getGroupLogEndOffset(),
                snapshot.getGroupRecordsList().stream()
                        .map(kept ->
                                new GroupLogImage.Kept(kept.getOffset(), MetadataCodec.fromProto(kept.getRecord())))
                        .toList());
    }

    private static SnapshotNode encode(RegisteredNode node) {
        return SnapshotNode.newBuilder()
                .setNodeId(node.nodeId())
                .setDirectoryId(ByteStrings.of(node.directoryId()))
                .setClientAddress(MetadataCodec.toProto(node.clientAddress()))
                .setRaftAddress(MetadataCodec.toProto(node.raftAddress()))
                .setMaxReplicas(node.maxReplicas())
                .setReplicaLimit(node.replicaLimit())
                .setRack(node.rack())
                .build();
    }

    private static RegisteredNode decode(SnapshotNode node) {
        return new RegisteredNode(
                node.getNodeId(),
                ByteStrings.uuid(node.getDirectoryId()),
                MetadataCodec.fromProto(node.getClientAddress()),
                MetadataCodec.fromProto(node.getRaftAddress()),
                node.getMaxReplicas(),
                node.getReplicaLimit(),
                node.getRack());
    }

    private static SnapshotTopic encode(RegisteredTopic topic) {
        SnapshotTopic.Builder builder = SnapshotTopic.newBuilder()
                .setTopicId(ByteStrings.of(topic.id()))
                .setName(topic.name())
                .setReplicationFactor(topic.replicationFactor())
                .putAllConfigs(topic.configs())
                .setCreatedAtMs(topic.createdAtMs())
                .setOwner(topic.owner());
        topic.partitions()
                .forEach(partition -> builder.addPartitions(SnapshotPartition.newBuilder()
                        .addAllReplicas(partition.replicas())
                        .setReplicationFactor(
                                partition.replicationFactor() == topic.replicationFactor()
                                        ? 0
                                        : partition.replicationFactor())));
        return builder.build();
    }

    private static RegisteredTopic decode(SnapshotTopic topic, Map<String, String> defaults) {
        return new RegisteredTopic(
                ByteStrings.uuid(topic.getTopicId()),
                topic.getName(),
                topic.getReplicationFactor(),
                topic.getPartitionsList().stream()
                        .map(partition -> new PartitionAssignment(
                                partition.getReplicasList(),
                                Math.max(topic.getReplicationFactor(), partition.getReplicationFactor())))
                        .toList(),
                new TreeMap<>(topic.getConfigsMap()),
                topic.getCreatedAtMs(),
                topic.getOwner(),
                defaults);
    }

    private static SnapshotMembership encode(ClusterMembership membership) {
        SortedMap<Integer, SnapshotMembership.Node.Builder> nodes = new TreeMap<>();
        membership
                .states()
                .forEach((id, state) -> node(nodes, id).setState(SnapshotMembership.State.valueOf(state.name())));
        membership
                .lostMetadata()
                .forEach((id, directory) -> node(nodes, id).setLostMetadata(ByteStrings.of(directory)));
        membership.removed().forEach((id, directory) -> node(nodes, id).setRemovedDirectory(ByteStrings.of(directory)));
        membership.reserved().forEach((id, address) -> node(nodes, id).setReservedFor(address));
        SnapshotMembership.Builder snapshot = SnapshotMembership.newBuilder();
        nodes.values().forEach(snapshot::addNodes);
        membership.reassignments().values().forEach(step -> snapshot.addReassignments(MetadataCodec.toProto(step)));
        membership
                .repair()
                .maintenance()
                .forEach((id, untilMs) ->
                        snapshot.addMaintenanceBuilder().setNodeId(id).setUntilMs(untilMs));
        membership
                .repair()
                .throttles()
                .forEach((id, rates) ->
                        snapshot.addThrottlesBuilder().setNodeId(id).putAllRates(new TreeMap<>(rates)));
        snapshot.setMovesPaused(membership.movesPaused());
        return snapshot.addAllDeparted(encode(membership.departed()))
                .addAllBlank(encode(membership.blank()))
                .build();
    }

    private static List<ReplicaOfNode> encode(Map<PartitionId, SortedSet<Integer>> replicas) {
        List<ReplicaOfNode> encoded = new ArrayList<>();
        replicas.forEach(
                (partition, nodeIds) -> nodeIds.forEach(nodeId -> encoded.add(Commands.replica(partition, nodeId))));
        return encoded;
    }

    private static ClusterMembership decode(SnapshotMembership snapshot) {
        SortedMap<Integer, NodeState> states = new TreeMap<>();
        SortedMap<Integer, UUID> lost = new TreeMap<>();
        SortedMap<Integer, UUID> removed = new TreeMap<>();
        SortedMap<Integer, String> reserved = new TreeMap<>();
        for (SnapshotMembership.Node node : snapshot.getNodesList()) {
            NodeState state = NodeState.valueOf(node.getState().name());
            if (state != NodeState.ACTIVE) {
                states.put(node.getNodeId(), state);
            }
            putIfSet(lost, node.getNodeId(), node.getLostMetadata());
            putIfSet(removed, node.getNodeId(), node.getRemovedDirectory());
            if (!node.getReservedFor().isEmpty()) {
                reserved.put(node.getNodeId(), node.getReservedFor());
            }
        }
        Map<PartitionId, Reassignment> reassignments = new LinkedHashMap<>();
        snapshot.getReassignmentsList().stream()
                .map(MetadataCodec::fromProto)
                .forEach(step -> reassignments.put(step.partition(), step));
        SortedMap<Integer, Long> maintenance = new TreeMap<>();
        snapshot.getMaintenanceList().forEach(node -> maintenance.put(node.getNodeId(), node.getUntilMs()));
        SortedMap<Integer, Map<String, Long>> throttles = new TreeMap<>();
        snapshot.getThrottlesList().forEach(node -> throttles.put(node.getNodeId(), Map.copyOf(node.getRatesMap())));
        return new ClusterMembership(
                states,
                reassignments,
                decode(snapshot.getDepartedList()),
                decode(snapshot.getBlankList()),
                lost,
                removed,
                reserved,
                new RepairState(maintenance, snapshot.getMovesPaused(), throttles));
    }

    private static Map<PartitionId, SortedSet<Integer>> decode(List<ReplicaOfNode> replicas) {
        Map<PartitionId, SortedSet<Integer>> decoded = new LinkedHashMap<>();
        for (ReplicaOfNode replica : replicas) {
            decoded.computeIfAbsent(PartitionIds.fromProto(replica.getPartition()), id -> new TreeSet<>())
                    .add(replica.getNodeId());
        }
        return decoded;
    }

    private static SnapshotMembership.Node.Builder node(
            SortedMap<Integer, SnapshotMembership.Node.Builder> nodes, int nodeId) {
        return nodes.computeIfAbsent(
                nodeId, id -> SnapshotMembership.Node.newBuilder().setNodeId(id));
    }

    private static void putIfSet(SortedMap<Integer, UUID> directories, int nodeId, ByteString directory) {
        if (!directory.isEmpty()) {
            directories.put(nodeId, ByteStrings.uuid(directory));
        }
    }

    private static SnapshotTransaction encode(Transaction transaction) {
        return SnapshotTransaction.newBuilder()
                .setId(transaction.id())
                .setProducerId(transaction.producerId())
                .setEpoch(transaction.epoch())
                .setPreviousEpoch(transaction.previousEpoch())
                .setPreviousProducerId(transaction.previousProducerId())
                .setTimeoutMs(transaction.timeoutMs())
                .setPhase(PHASES.indexOf(transaction.phase()))
                .setNumber(transaction.number())
                .setLastAborted(transaction.lastAborted())
                .setPreviousNumber(transaction.previousNumber())
                .addAllPartitions(PartitionIds.toProto(transaction.partitions()))
                .setOffsets(transaction.offsets())
                .setStartedAtMs(transaction.startedAtMs())
                .setChangedAtMs(transaction.changedAtMs())
                .setOwner(transaction.owner())
                .build();
    }

    private static Transaction decode(SnapshotTransaction transaction) {
        if (transaction.getPhase() < 0 || transaction.getPhase() >= PHASES.size()) {
            throw new IllegalArgumentException("a transaction in phase " + transaction.getPhase());
        }
        return new Transaction(
                transaction.getId(),
                transaction.getProducerId(),
                (short) transaction.getEpoch(),
                (short) transaction.getPreviousEpoch(),
                transaction.getPreviousProducerId(),
                transaction.getTimeoutMs(),
                PHASES.get(transaction.getPhase()),
                transaction.getNumber(),
                transaction.getLastAborted(),
                transaction.getPreviousNumber(),
                PartitionIds.fromProto(transaction.getPartitionsList()),
                transaction.getOffsets(),
                transaction.getStartedAtMs(),
                transaction.getChangedAtMs(),
                transaction.getOwner());
    }
}
