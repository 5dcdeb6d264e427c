package io.raftlog.metadata;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.format.Format;
import io.raftlog.format.NewerCommandException;
import io.raftlog.metadata.access.AccessCodec;
import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.Address;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.Done;
import io.raftlog.metadata.v1.GroupLogEnd;
import io.raftlog.metadata.v1.PlanMoves;
import io.raftlog.metadata.v1.ProducerIds;
import io.raftlog.metadata.v1.ProducerOfTransactions;
import io.raftlog.metadata.v1.ReassignmentStep;
import io.raftlog.metadata.v1.Refused;
import io.raftlog.metadata.v1.RegisterNode;
import io.raftlog.metadata.v1.Reply;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.metadata.v1.TransactionReplies;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.nio.ByteBuffer;

/** Serializes the commands and replies of the metadata group, and converts the values in them. */
public final class MetadataCodec {
    /** Drops unknown fields, because each would take hundreds of bytes of heap on every replica. */
    private static final Parser<Command> COMMANDS = DiscardUnknownFieldsParser.wrap(Command.parser());

    private MetadataCodec() {}

    /**
     * Serializes a command, marked with the format of the cluster level.
     *
     * @param clusterLevel the current level, which all replicas understand
     * @throws IllegalArgumentException if the command needs a higher level
     */
    public static ByteBuffer encodeCommand(Command command, int clusterLevel) {
        int minLevel = Commands.minLevel(command);
        if (minLevel > clusterLevel) {
            throw new IllegalArgumentException("a command of cluster level " + minLevel + " cannot be written at level "
                    + clusterLevel + ": " + command.getCommandCase());
        }
        return command.toBuilder()
                .setFormat(Format.METADATA_COMMAND.at(clusterLevel))
                .build()
                .toByteString()
                .asReadOnlyByteBuffer();
    }

    /**
     * Parses and validates a command, so that applying it cannot fail halfway. The format field is cleared.
     *
     * @throws NewerCommandException if only later versions understand the command
     * @throws IllegalStateException if the command is invalid
     */
    public static Command decodeCommand(ByteBuffer bytes) {
        return decodeWithFormat(bytes).toBuilder().clearFormat().build();
    }

    /** Like {@link #decodeCommand}, but keeps the format field. */
    static Command decodeWithFormat(ByteBuffer bytes) {
        try {
            Command command = COMMANDS.parseFrom(bytes.duplicate());
            Format.METADATA_COMMAND.requireKnown(command.getFormat());
            validate(command);
            return command;
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("not a metadata command", e);
        } catch (IllegalArgumentException e) {
            throw new IllegalStateException("metadata command with an invalid value: " + e.getMessage(), e);
        }
    }

    /**
     * Validates a command by converting its fields; each conversion throws {@link IllegalArgumentException} for an
     * invalid value.
     */
    private static void validate(Command command) {
        switch (command.getCommandCase()) {
            case REGISTER_NODE -> fromProto(command.getRegisterNode());
            case CREATE_TOPIC -> ByteStrings.uuid(command.getCreateTopic().getTopicId());
            case ALTER_TOPIC -> ByteStrings.uuid(command.getAlterTopic().getTopicId());
            case DELETE_TOPIC -> ByteStrings.uuid(command.getDeleteTopic().getTopicId());
            case MEMBERSHIP -> validate(command.getMembership());
            case ACCESS -> validate(command.getAccess());
            case CHANGE_TRANSACTIONS ->
                command.getChangeTransactions().getChangesList().forEach(MetadataCodec::validate);
            case RAISE_LEVEL -> {
                int level = command.getRaiseLevel().getLevel();
                if (level > Format.NEWEST_LEVEL) {
                    throw new NewerCommandException("metadata command that raises the cluster to level " + level
                            + ", this version supports level " + Format.NEWEST_LEVEL + ": upgrade this node");
                }
                boolean named = FoundingId.fromProto(command.getRaiseLevel().getFoundingId())
                        .isPresent();
                if (named && level < FoundingId.LEVEL) {
                    throw new IllegalArgumentException("a founding id at cluster level " + level);
                }
            }
            case ALTER_TOPIC_DEFAULTS,
                    ALTER_GROUP_CONFIGS,
                    ALLOCATE_PRODUCER_IDS,
                    BARRIER,
                    OPEN_GROUP_LOG,
                    APPEND_GROUP_RECORDS -> {}
            case COMMAND_NOT_SET -> throw unknownKind();
        }
    }

    private static void validate(ChangeMembership change) {
        switch (change.getChangeCase()) {
            case MOVE_REPLICAS ->
                change.getMoveReplicas().getMovesList().forEach(move -> PartitionIds.fromProto(move.getPartition()));
            case PLAN_MOVES -> change.getPlanMoves().getMovesList().forEach(MetadataCodec::fromProto);
            case START_MOVES -> change.getStartMoves().getStepsList().forEach(MetadataCodec::fromProto);
            case CANCEL_MOVE -> PartitionIds.fromProto(change.getCancelMove());
            case REBUILD_REPLICA ->
                PartitionIds.fromProto(change.getRebuildReplica().getPartition());
            case STEP_DONE -> fromProto(change.getStepDone());
            case REPLICA_DELETED ->
                PartitionIds.fromProto(change.getReplicaDeleted().getPartition());
            case REPLICAS_BEGUN ->
                PartitionIds.fromProto(change.getReplicasBegun().getPartitionsList());
            case REPLACE_METADATA_REPLICA ->
                ByteStrings.uuid(change.getReplaceMetadataReplica().getDirectoryId());
            case RECOVER -> {
                change.getRecover().getStepsList().forEach(MetadataCodec::fromProto);
                change.getRecover().getStraysList().forEach(stray -> PartitionIds.fromProto(stray.getPartition()));
            }
            case NODE_DOWN, NODE_UP, MAINTENANCE, PAUSE_MOVES, RESERVE_NODE_ID, THROTTLE_NODE -> {}
            case DRAIN_NODE, UNDRAIN_NODE, REMOVE_NODE, METADATA_REPLICA_REMOVED -> {}
            case CHANGE_NOT_SET -> throw unknownKind();
        }
    }

    private static void validate(ChangeAccess change) {
        if (change.getChangeCase() == ChangeAccess.ChangeCase.CHANGE_NOT_SET) {
            throw unknownKind();
        }
        AccessCodec.validate(change);
    }

    private static void validate(TransactionChange change) {
        switch (change.getChangeCase()) {
            case ENLIST -> PartitionIds.fromProto(change.getEnlist().getPartitionsList());
            case FINISHED -> PartitionIds.fromProto(change.getFinished().getPartitionsList());
            case BEGIN, DECIDE, END, TIME_OUT, FORGET -> {}
            case CHANGE_NOT_SET -> throw unknownKind();
        }
    }

    private static NewerCommandException unknownKind() {
        return new NewerCommandException("metadata command of an unknown kind: upgrade this node");
    }

    public static ByteBuffer encodeReply(MetadataReply reply) {
        Reply.Builder builder = Reply.newBuilder();
        switch (reply) {
            case MetadataReply.Done done -> builder.setDone(Done.newBuilder().setVersion(done.version()));
            case MetadataReply.ProducerIds ids ->
                builder.setProducerIds(
                        ProducerIds.newBuilder().setFirst(ids.first()).setEnd(ids.end()));
            case MetadataReply.GroupLogEnd end ->
                builder.setGroupLogEnd(GroupLogEnd.newBuilder().setOffset(end.offset()));
            case MetadataReply.Transactions transactions ->
                builder.setTransactions(TransactionReplies.newBuilder()
                        .addAllReplies(transactions.replies().stream()
                                .map(MetadataCodec::encode)
                                .toList()));
            case MetadataReply.Refused refused -> builder.setRefused(encode(refused.refusal()));
        }
        return builder.build().toByteString().asReadOnlyByteBuffer();
    }

    static ByteBuffer encodeBarrierReply(long version, long changedIndex) {
        return Reply.newBuilder()
                .setDone(Done.newBuilder().setVersion(version))
                .setChangedIndex(changedIndex)
                .build()
                .toByteString()
                .asReadOnlyByteBuffer();
    }

    /** Returns the index of the last Raft entry that changed anything before the barrier with this reply. */
    public static long changedIndexOf(ByteBuffer barrierReply) {
        return parseReply(barrierReply).getChangedIndex();
    }

    private static Reply parseReply(ByteBuffer bytes) {
        try {
            return Reply.parseFrom(bytes.duplicate());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("not a reply of the metadata group", e);
        }
    }

    /** Throws {@link IllegalStateException} for a reply that this version does not understand. */
    public static MetadataReply decodeReply(ByteBuffer bytes) {
        Reply reply = parseReply(bytes);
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

    private static Refusal decode(Refused refused) {
        return new Refusal(
                ErrorCode.ofId(refused.getCode()).orElse(ErrorCode.INTERNAL), refused.getMessage(), refused.getHint());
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
            case REPLY_NOT_SET -> throw new IllegalStateException("transaction reply of an unknown kind");
        };
    }

    static RegisteredNode fromProto(RegisterNode node) {
        return new RegisteredNode(
                node.getNodeId(),
                ByteStrings.uuid(node.getDirectoryId()),
                fromProto(node.getClientAddress()),
                fromProto(node.getRaftAddress()),
                node.getMaxReplicas(),
                node.getReplicaLimit(),
                node.getRack());
    }

    static ReassignmentStep toProto(Reassignment step) {
        return ReassignmentStep.newBuilder()
                .setPartition(PartitionIds.toProto(step.partition()))
                .addAllTarget(step.target())
                .addAllIncoming(step.incoming())
                .addAllOutgoing(step.outgoing())
                .setPhase(ReassignmentStep.Phase.valueOf(step.phase().name()))
                .setTerm(step.term())
                .addAllObsolete(step.obsolete())
                .setReason(ReassignmentStep.Reason.valueOf(step.reason().name()))
                .build();
    }

    static Reassignment fromProto(ReassignmentStep step) {
        return new Reassignment(
                PartitionIds.fromProto(step.getPartition()),
                step.getTargetList(),
                step.getIncomingList(),
                step.getOutgoingList(),
                Reassignment.Phase.valueOf(step.getPhase().name()),
                step.getTerm(),
                step.getObsoleteList(),
                Reassignment.Reason.valueOf(step.getReason().name()));
    }

    static PlanMoves.Entry toProto(PlannedMove move) {
        return PlanMoves.Entry.newBuilder()
                .setPartition(PartitionIds.toProto(move.partition()))
                .addAllFrom(move.from())
                .addAllTarget(move.target())
                .setReason(ReassignmentStep.Reason.valueOf(move.reason().name()))
                .build();
    }

    static PlannedMove fromProto(PlanMoves.Entry move) {
        return new PlannedMove(
                PartitionIds.fromProto(move.getPartition()),
                move.getFromList(),
                move.getTargetList(),
                Reassignment.Reason.valueOf(move.getReason().name()));
    }

    static io.raftlog.metadata.v1.GroupRecord toProto(GroupRecord record) {
        io.raftlog.metadata.v1.GroupRecord.Builder wire = io.raftlog.metadata.v1.GroupRecord.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(record.key().duplicate()));
        ByteBuffer value = record.value();
        if (value != null) {
            wire.setValue(UnsafeByteOperations.unsafeWrap(value.duplicate()));
        }
        return wire.build();
    }

    static GroupRecord fromProto(io.raftlog.metadata.v1.GroupRecord record) {
        // The bytes are copied, so that a long-lived record does not retain the buffer of a whole entry or snapshot.
        return new GroupRecord(
                ByteBuffer.wrap(record.getKey().toByteArray()).asReadOnlyBuffer(),
                record.hasValue()
                        ? ByteBuffer.wrap(record.getValue().toByteArray()).asReadOnlyBuffer()
                        : null);
    }

    static Address toProto(NodeAddress address) {
        return Address.newBuilder()
                .setHost(address.host())
                .setPort(address.port())
                .build();
    }

    static NodeAddress fromProto(Address address) {
        return new NodeAddress(address.getHost(), address.getPort());
    }
}
