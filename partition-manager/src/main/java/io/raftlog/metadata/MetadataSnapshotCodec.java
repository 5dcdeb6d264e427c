package io.raftlog.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftlog.format.Format;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.v1.Snapshot;
import io.raftlog.metadata.v1.SnapshotGroupConfigs;
import io.raftlog.metadata.v1.SnapshotGroupRecord;
import io.raftlog.metadata.v1.SnapshotNode;
import io.raftlog.metadata.v1.SnapshotPartition;
import io.raftlog.metadata.v1.SnapshotTopic;
import io.raftlog.metadata.v1.SnapshotTransactionSender;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Encodes snapshots; see {@code metadata.proto}. */
final class MetadataSnapshotCodec {
    private MetadataSnapshotCodec() {}

    static ByteBuffer encode(MetadataSnapshot snapshot) {
        MetadataImage image = snapshot.image();
        Snapshot.Builder builder = Snapshot.newBuilder()
                .setTerm(snapshot.applied().term())
                .setIndex(snapshot.applied().index())
                .setVersion(image.version())
                .setLevel(image.level())
                .setNextProducerId(image.nextProducerId())
                .setMembership(MembershipSnapshotCodec.encode(image.membership()));
        image.nodes().values().forEach(node -> builder.addNodes(encode(node)));
        image.topics().values().forEach(topic -> builder.addTopics(encode(topic)));
        image.deletedTopics().stream().sorted().map(ByteStrings::of).forEach(builder::addDeletedTopics);
        image.groupConfigs()
                .byGroup()
                .forEach((groupId, configs) -> builder.addGroupConfigs(
                        SnapshotGroupConfigs.newBuilder().setGroupId(groupId).putAllConfigs(new TreeMap<>(configs))));
        encode(snapshot.groups(), builder);
        snapshot.transactions().stream()
                .sorted(Comparator.comparing(Transaction::id))
                .map(TransactionCodec::encode)
                .forEach(builder::addTransactions);
        snapshot.transactionSenders()
                .forEach((sender, number) -> builder.addTransactionSenders(
                        SnapshotTransactionSender.newBuilder().setSender(sender).setNumber(number)));
        return builder.build().toByteString().asReadOnlyByteBuffer();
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
                    + ", this version can do " + Format.NEWEST_LEVEL + ": upgrade this node");
        }
        var nodes = new TreeMap<Integer, RegisteredNode>();
        snapshot.getNodesList().forEach(node -> nodes.put(node.getNodeId(), decode(node)));
        var topics = new TreeMap<String, RegisteredTopic>();
        snapshot.getTopicsList().forEach(topic -> topics.put(topic.getName(), decode(topic)));
        var groupConfigs = new TreeMap<String, Map<String, String>>();
        snapshot.getGroupConfigsList()
                .forEach(group -> groupConfigs.put(group.getGroupId(), Map.copyOf(group.getConfigsMap())));
        var senders = new LinkedHashMap<Long, Long>();
        snapshot.getTransactionSendersList().forEach(sender -> senders.put(sender.getSender(), sender.getNumber()));
        return new MetadataSnapshot(
                new EntryPosition(snapshot.getTerm(), snapshot.getIndex()),
                new MetadataImage(
                        snapshot.getVersion(),
                        Math.max(1, snapshot.getLevel()),
                        nodes,
                        membership(snapshot),
                        topics,
                        snapshot.getDeletedTopicsList().stream()
                                .map(ByteStrings::uuid)
                                .collect(Collectors.toSet()),
                        new GroupConfigs(groupConfigs),
                        snapshot.getNextProducerId()),
                decodeGroups(snapshot),
                snapshot.getTransactionsList().stream()
                        .map(TransactionCodec::decode)
                        .toList(),
                senders);
    }

    private static void encode(GroupLogImage groups, Snapshot.Builder builder) {
        builder.setGroupLogEpoch(groups.epoch()).setGroupLogEndOffset(groups.endOffset());
        for (GroupLogImage.Kept kept : groups.records()) {
            builder.addGroupRecords(SnapshotGroupRecord.newBuilder()
                    .setOffset(kept.offset())
                    .setRecord(MetadataCodec.groupRecord(kept.record())));
        }
    }

    private static GroupLogImage decodeGroups(Snapshot snapshot) {
        return new GroupLogImage(
                snapshot.getGroupLogEpoch(),
                snapshot.getGroupLogEndOffset(),
                snapshot.getGroupRecordsList().stream()
                        .map(kept ->
                                new GroupLogImage.Kept(kept.getOffset(), MetadataCodec.groupRecord(kept.getRecord())))
                        .toList());
    }

    private static ClusterMembership membership(Snapshot snapshot) {
        try {
            return MembershipSnapshotCodec.decode(snapshot.getMembership());
        } catch (IllegalStateException e) {
            throw new IllegalArgumentException("not a snapshot of the metadata", e);
        }
    }

    private static SnapshotNode encode(RegisteredNode node) {
        return SnapshotNode.newBuilder()
                .setNodeId(node.nodeId())
                .setDirectoryId(ByteStrings.of(node.directoryId()))
                .setClientAddress(MetadataCodec.address(node.clientAddress()))
                .setRaftAddress(MetadataCodec.address(node.raftAddress()))
                .setMaxReplicas(node.maxReplicas())
                .setReplicaLimit(node.replicaLimit())
                .build();
    }

    private static RegisteredNode decode(SnapshotNode node) {
        return new RegisteredNode(
                node.getNodeId(),
                ByteStrings.uuid(node.getDirectoryId()),
                MetadataCodec.address(node.getClientAddress()),
                MetadataCodec.address(node.getRaftAddress()),
                node.getMaxReplicas(),
                node.getReplicaLimit());
    }

    private static SnapshotTopic encode(RegisteredTopic topic) {
        SnapshotTopic.Builder builder = SnapshotTopic.newBuilder()
                .setTopicId(ByteStrings.of(topic.id()))
                .setName(topic.name())
                .setReplicationFactor(topic.replicationFactor())
                .putAllConfigs(topic.configs())
                .setCreatedAtMs(topic.createdAtMs());
        topic.partitions()
                .forEach(partition ->
                        builder.addPartitions(SnapshotPartition.newBuilder().addAllReplicas(partition.replicas())));
        return builder.build();
    }

    private static RegisteredTopic decode(SnapshotTopic topic) {
        return new RegisteredTopic(
                ByteStrings.uuid(topic.getTopicId()),
                topic.getName(),
                topic.getReplicationFactor(),
                topic.getPartitionsList().stream()
                        .map(partition -> new PartitionAssignment(partition.getReplicasList()))
                        .toList(),
                new TreeMap<>(topic.getConfigsMap()),
                topic.getCreatedAtMs());
    }
}
