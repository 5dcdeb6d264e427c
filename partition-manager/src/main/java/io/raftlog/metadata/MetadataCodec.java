package io.raftlog.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.format.Format;
import io.raftlog.format.NewerCommandException;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.Address;
import io.raftlog.metadata.v1.AllocateProducerIds;
import io.raftlog.metadata.v1.AlterGroupConfigs;
import io.raftlog.metadata.v1.AlterTopic;
import io.raftlog.metadata.v1.AppendGroupRecords;
import io.raftlog.metadata.v1.AssignedNodes;
import io.raftlog.metadata.v1.Barrier;
import io.raftlog.metadata.v1.ChangeTransactions;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.CreateTopic;
import io.raftlog.metadata.v1.DeleteTopic;
import io.raftlog.metadata.v1.Done;
import io.raftlog.metadata.v1.GroupLogEnd;
import io.raftlog.metadata.v1.OpenGroupLog;
import io.raftlog.metadata.v1.ProducerIds;
import io.raftlog.metadata.v1.ProducerOfTransactions;
import io.raftlog.metadata.v1.RaiseLevel;
import io.raftlog.metadata.v1.Refused;
import io.raftlog.metadata.v1.RegisterNode;
import io.raftlog.metadata.v1.Reply;
import io.raftlog.metadata.v1.TransactionReplies;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Encodes commands, as the metadata group's Raft log keeps them, and replies. */
public final class MetadataCodec {
    /** What commands have that set nothing newer. */
    private static final int USUAL_FORMAT = 2;

    private MetadataCodec() {}

    /**
     * @param clusterLevel the present one: all replicas have to understand the command
     * @throws IllegalArgumentException if the command belongs to a higher level
     */
    public static ByteBuffer encodeCommand(MetadataCommand command, int clusterLevel) {
        if (command.firstLevel() > clusterLevel) {
            throw new IllegalArgumentException("a command of cluster level " + command.firstLevel()
                    + " cannot be written at level " + clusterLevel + ": " + command);
        }
        Command.Builder wire = command.match(new Encoder());
        if (clusterLevel < 2 && wire.hasRegisterNode()) {
            // Nodes that do not know it would not notice that it changes, and have other versions of the metadata.
            wire.getRegisterNodeBuilder().clearReplicaLimit();
        }
        int needed = Stream.of(
                        wire.getCreateTopic().getConfigsMap(),
                        wire.getAlterTopic().getSetConfigsMap())
                .flatMap(configs -> configs.entrySet().stream())
                .mapToInt(config -> TopicConfigs.firstFormat(config.getKey(), config.getValue()))
                .reduce(
                        command.firstLevel() <= 1 ? USUAL_FORMAT : Format.METADATA_COMMAND.at(command.firstLevel()),
                        Math::max);
        return wire.setFormat(Format.METADATA_COMMAND.at(clusterLevel, needed))
                .build()
                .toByteString()
                .asReadOnlyByteBuffer();
    }

    /**
     * Throws {@link IllegalStateException} for an invalid command.
     *
     * @throws NewerCommandException if only later versions understand it
     */
    public static MetadataCommand decodeCommand(ByteBuffer bytes) {
        Command command;
        try {
            command = Command.parseFrom(bytes.duplicate());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("not a metadata command", e);
        }
        Format.METADATA_COMMAND.requireKnown(command.getFormat());
        try {
            return decode(command);
        } catch (IllegalArgumentException e) {
            throw new IllegalStateException("metadata command with an invalid value: " + e.getMessage(), e);
        }
    }

    private static MetadataCommand decode(Command command) {
        return switch (command.getCommandCase()) {
            case REGISTER_NODE -> decode(command.getRegisterNode());
            case CREATE_TOPIC -> decode(command.getCreateTopic(), command.getFormat());
            case ALTER_TOPIC -> decode(command.getAlterTopic(), command.getFormat());
            case DELETE_TOPIC ->
                new MetadataCommand.DeleteTopic(
                        ByteStrings.uuid(command.getDeleteTopic().getTopicId()));
            case ALTER_GROUP_CONFIGS ->
                new MetadataCommand.AlterGroupConfigs(
                        command.getAlterGroupConfigs().getGroupId(),
                        command.getAlterGroupConfigs().getSetConfigsMap(),
                        Set.copyOf(command.getAlterGroupConfigs().getUnsetConfigsList()),
                        command.getAlterGroupConfigs().getMaxGroups());
            case ALLOCATE_PRODUCER_IDS ->
                new MetadataCommand.AllocateProducerIds(
                        command.getAllocateProducerIds().getNodeId(),
                        command.getAllocateProducerIds().getCount());
            case BARRIER -> new MetadataCommand.Barrier();
            case RAISE_LEVEL -> decode(command.getRaiseLevel());
            case OPEN_GROUP_LOG ->
                new MetadataCommand.OpenGroupLog(command.getOpenGroupLog().getEpoch());
            case APPEND_GROUP_RECORDS -> decode(command.getAppendGroupRecords());
            case CHANGE_TRANSACTIONS ->
                new MetadataCommand.ChangeTransactions(
                        command.getChangeTransactions().getSender(),
                        command.getChangeTransactions().getNumber(),
                        command.getChangeTransactions().getCoordinator(),
                        command.getChangeTransactions().getChangesList().stream()
                                .map(TransactionCodec::decode)
                                .toList());
            case MEMBERSHIP -> MembershipCodec.decode(command.getMembership());
            case COMMAND_NOT_SET ->
                throw new NewerCommandException("metadata command of an unknown kind: upgrade this node");
        };
    }

    public static ByteBuffer encodeReply(MetadataReply reply) {
        Reply.Builder builder = Reply.newBuilder();
        if (reply instanceof MetadataReply.Done done) {
            builder.setDone(Done.newBuilder().setVersion(done.version()));
        } else if (reply instanceof MetadataReply.ProducerIds ids) {
            builder.setProducerIds(
                    ProducerIds.newBuilder().setFirst(ids.first()).setEnd(ids.end()));
        } else if (reply instanceof MetadataReply.GroupLogEnd end) {
            builder.setGroupLogEnd(GroupLogEnd.newBuilder().setOffset(end.offset()));
        } else if (reply instanceof MetadataReply.Transactions transactions) {
            builder.setTransactions(TransactionReplies.newBuilder()
                    .addAllReplies(transactions.replies().stream()
                            .map(MetadataCodec::encode)
                            .toList()));
        } else if (reply instanceof MetadataReply.Refused refused) {
            builder.setRefused(encode(refused.refusal()));
        } else {
            throw new AssertionError(reply);
        }
        return builder.build().toByteString().asReadOnlyByteBuffer();
    }

    /** Throws {@link IllegalStateException} for a reply that this version does not understand. */
    public static MetadataReply decodeReply(ByteBuffer bytes) {
        Reply reply;
        try {
            reply = Reply.parseFrom(bytes.duplicate());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("not a reply of the metadata group", e);
        }
        return switch (reply.getReplyCase()) {
            case DONE -> new MetadataReply.Done(reply.getDone().getVersion());
            case PRODUCER_IDS ->
                new MetadataReply.ProducerIds(
                        reply.getProducerIds().getFirst(),
                        reply.getProducerIds().getEnd());
            case GROUP_LOG_END ->
                new MetadataReply.GroupLogEnd(reply.getGroupLogEnd().getOffset());
            case TRANSACTIONS ->
                new MetadataReply.Transactions(reply.getTransactions().getRepliesList().stream()
                        .map(MetadataCodec::decode)
                        .toList());
            case REFUSED -> new MetadataReply.Refused(decode(reply.getRefused()));
            case REPLY_NOT_SET -> throw new IllegalStateException("metadata reply of an unknown kind");
        };
    }

    private static Refused encode(Refusal refusal) {
        return Refused.newBuilder()
                .setCode(refusal.code().id())
                .setMessage(refusal.message())
                .setHint(refusal.hint())
                .build();
    }

    private static io.raftlog.metadata.v1.TransactionReply encode(TransactionReply reply) {
        var wire = io.raftlog.metadata.v1.TransactionReply.newBuilder();
        if (reply instanceof TransactionReply.Begun begun) {
            wire.setBegun(ProducerOfTransactions.newBuilder()
                    .setProducerId(begun.producerId())
                    .setEpoch(begun.epoch()));
        } else if (reply instanceof TransactionReply.Refused refused) {
            wire.setRefused(encode(refused.refusal()));
        } else {
            wire.setDone(true);
        }
        return wire.build();
    }

    private static TransactionReply decode(io.raftlog.metadata.v1.TransactionReply reply) {
        return switch (reply.getReplyCase()) {
            case DONE -> new TransactionReply.Done();
            case BEGUN ->
                new TransactionReply.Begun(reply.getBegun().getProducerId(), (short)
                        reply.getBegun().getEpoch());
            case REFUSED -> new TransactionReply.Refused(decode(reply.getRefused()));
            case REPLY_NOT_SET -> throw new IllegalStateException("a transaction's reply of an unknown kind");
        };
    }

    private static final class Encoder implements MetadataCommand.Cases<Command.Builder> {
        @Override
        public Command.Builder registerNode(MetadataCommand.RegisterNode command) {
            return Command.newBuilder()
                    .setRegisterNode(RegisterNode.newBuilder()
                            .setNodeId(command.nodeId())
                            .setDirectoryId(ByteStrings.of(command.directoryId()))
                            .setClientAddress(address(command.clientAddress()))
                            .setRaftAddress(address(command.raftAddress()))
                            .setMaxReplicas(command.maxReplicas())
                            .setReplicaLimit(command.replicaLimit())
                            .setNewestLevel(command.newestLevel()));
        }

        @Override
        public Command.Builder createTopic(MetadataCommand.CreateTopic command) {
            return Command.newBuilder()
                    .setCreateTopic(CreateTopic.newBuilder()
                            .setTopicId(ByteStrings.of(command.topicId()))
                            .setName(command.name())
                            .setPartitions(command.partitions())
                            .setReplicationFactor(command.replicationFactor())
                            .putAllConfigs(command.configs())
                            .setCreatedAtMs(command.createdAtMs())
                            .addAllAssignments(encodeAssignments(command.assignments())));
        }

        @Override
        public Command.Builder alterTopic(MetadataCommand.AlterTopic command) {
            return Command.newBuilder()
                    .setAlterTopic(AlterTopic.newBuilder()
                            .setTopicId(ByteStrings.of(command.topicId()))
                            .putAllSetConfigs(command.setConfigs())
                            .addAllUnsetConfigs(command.unsetConfigs())
                            .setPartitions(command.partitions())
                            .setAcceptKeyOrderBreak(command.acceptKeyOrderBreak())
                            .addAllAssignments(encodeAssignments(command.assignments())));
        }

        @Override
        public Command.Builder deleteTopic(MetadataCommand.DeleteTopic command) {
            return Command.newBuilder()
                    .setDeleteTopic(DeleteTopic.newBuilder().setTopicId(ByteStrings.of(command.topicId())));
        }

        @Override
        public Command.Builder alterGroupConfigs(MetadataCommand.AlterGroupConfigs command) {
            return Command.newBuilder()
                    .setAlterGroupConfigs(AlterGroupConfigs.newBuilder()
                            .setGroupId(command.groupId())
                            .putAllSetConfigs(command.set())
                            .addAllUnsetConfigs(command.unset())
                            .setMaxGroups(command.maxGroups()));
        }

        @Override
        public Command.Builder allocateProducerIds(MetadataCommand.AllocateProducerIds command) {
            return Command.newBuilder()
                    .setAllocateProducerIds(AllocateProducerIds.newBuilder()
                            .setNodeId(command.nodeId())
                            .setCount(command.count()));
        }

        @Override
        public Command.Builder barrier(MetadataCommand.Barrier command) {
            return Command.newBuilder().setBarrier(Barrier.getDefaultInstance());
        }

        @Override
        public Command.Builder raiseLevel(MetadataCommand.RaiseLevel command) {
            return Command.newBuilder()
                    .setRaiseLevel(RaiseLevel.newBuilder()
                            .setLevel(command.level())
                            .addAllAbleNodes(new TreeSet<>(command.ableNodes())));
        }

        @Override
        public Command.Builder openGroupLog(MetadataCommand.OpenGroupLog command) {
            return Command.newBuilder()
                    .setOpenGroupLog(OpenGroupLog.newBuilder().setEpoch(command.epoch()));
        }

        @Override
        public Command.Builder appendGroupRecords(MetadataCommand.AppendGroupRecords command) {
            AppendGroupRecords.Builder wire =
                    AppendGroupRecords.newBuilder().setEpoch(command.epoch()).setBaseOffset(command.baseOffset());
            command.records().forEach(record -> wire.addRecords(groupRecord(record)));
            return Command.newBuilder().setAppendGroupRecords(wire);
        }

        @Override
        public Command.Builder changeTransactions(MetadataCommand.ChangeTransactions command) {
            ChangeTransactions.Builder wire = ChangeTransactions.newBuilder()
                    .setSender(command.sender())
                    .setNumber(command.number())
                    .setCoordinator(command.coordinator());
            command.changes().stream().map(TransactionCodec::encode).forEach(wire::addChanges);
            return Command.newBuilder().setChangeTransactions(wire);
        }

        @Override
        public Command.Builder membership(MembershipCommand command) {
            return Command.newBuilder().setMembership(MembershipCodec.encode(command));
        }
    }

    private static MetadataCommand decode(RegisterNode command) {
        return new MetadataCommand.RegisterNode(
                command.getNodeId(),
                ByteStrings.uuid(command.getDirectoryId()),
                address(command.getClientAddress()),
                address(command.getRaftAddress()),
                command.getMaxReplicas(),
                command.getReplicaLimit(),
                command.getNewestLevel());
    }

    private static MetadataCommand decode(RaiseLevel command) {
        if (command.getLevel() > Format.NEWEST_LEVEL) {
            throw new NewerCommandException("metadata command that raises the cluster to level " + command.getLevel()
                    + ", this version can do " + Format.NEWEST_LEVEL + ": upgrade this node");
        }
        return new MetadataCommand.RaiseLevel(command.getLevel(), Set.copyOf(command.getAbleNodesList()));
    }

    private static MetadataCommand decode(CreateTopic command, int format) {
        return new MetadataCommand.CreateTopic(
                ByteStrings.uuid(command.getTopicId()),
                command.getName(),
                command.getPartitions(),
                command.getReplicationFactor(),
                configs(command.getConfigsMap(), format),
                command.getCreatedAtMs(),
                decodeAssignments(command.getAssignmentsList()));
    }

    private static MetadataCommand decode(AlterTopic command, int format) {
        return new MetadataCommand.AlterTopic(
                ByteStrings.uuid(command.getTopicId()),
                configs(command.getSetConfigsMap(), format),
                Set.copyOf(command.getUnsetConfigsList()),
                command.getPartitions(),
                command.getAcceptKeyOrderBreak(),
                decodeAssignments(command.getAssignmentsList()));
    }

    private static List<AssignedNodes> encodeAssignments(List<List<Integer>> assignments) {
        return assignments.stream()
                .map(nodes -> AssignedNodes.newBuilder().addAllNodeIds(nodes).build())
                .toList();
    }

    private static List<List<Integer>> decodeAssignments(List<AssignedNodes> assignments) {
        return assignments.stream().map(AssignedNodes::getNodeIdsList).toList();
    }

    /**
     * A setting that came with a later format was refused when the command was first carried out. It must be again:
     * replicas whose snapshots are newer than the command do not carry it out a second time.
     */
    private static Map<String, String> configs(Map<String, String> set, int format) {
        return set.entrySet().stream()
                .collect(Collectors.toMap(
                        config -> TopicConfigs.firstFormat(config.getKey(), config.getValue()) <= format
                                ? config.getKey()
                                : config.getKey() + " (in a command of format " + format + ")",
                        Map.Entry::getValue));
    }

    private static MetadataCommand decode(AppendGroupRecords command) {
        return new MetadataCommand.AppendGroupRecords(
                command.getEpoch(),
                command.getBaseOffset(),
                command.getRecordsList().stream()
                        .map(MetadataCodec::groupRecord)
                        .toList());
    }

    static io.raftlog.metadata.v1.GroupRecord groupRecord(GroupRecord record) {
        io.raftlog.metadata.v1.GroupRecord.Builder wire = io.raftlog.metadata.v1.GroupRecord.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(record.key().duplicate()));
        ByteBuffer value = record.value();
        if (value != null) {
            wire.setValue(UnsafeByteOperations.unsafeWrap(value.duplicate()));
        }
        return wire.build();
    }

    static GroupRecord groupRecord(io.raftlog.metadata.v1.GroupRecord record) {
        // Copied: the record may be kept for long, and must not keep the buffer of the whole entry or file in memory.
        return new GroupRecord(
                ByteBuffer.wrap(record.getKey().toByteArray()).asReadOnlyBuffer(),
                record.hasValue()
                        ? ByteBuffer.wrap(record.getValue().toByteArray()).asReadOnlyBuffer()
                        : null);
    }

    private static Refusal decode(Refused refused) {
        return new Refusal(
                ErrorCode.ofId(refused.getCode()).orElse(ErrorCode.INTERNAL), refused.getMessage(), refused.getHint());
    }

    static Address address(NodeAddress address) {
        return Address.newBuilder()
                .setHost(address.host())
                .setPort(address.port())
                .build();
    }

    static NodeAddress address(Address address) {
        return new NodeAddress(address.getHost(), address.getPort());
    }
}
