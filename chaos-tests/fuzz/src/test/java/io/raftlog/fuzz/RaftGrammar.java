package io.raftlog.fuzz;

import static io.raftlog.fuzz.Variables.METADATA_GROUP;
import static io.raftlog.fuzz.Variables.PARTITION_GROUP;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftlog.fault.hostile.Bytes;
import io.raftlog.fuzz.Grammar.Template;
import io.raftlog.fuzz.Variables.Symbol;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadRequestTypeProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;

/**
 * Generates Raft's messages for one group. Their terms and indexes are relative to the state of the node's replica, so
 * the usual append is accepted, committed and applied.
 *
 * @param group the placeholder of the group's id
 */
record RaftGrammar(String group, Choices choices) {
    private static final int TERM = Symbol.TERM.placeholder();
    private static final int LAST_TERM = Symbol.LAST_TERM.placeholder();
    private static final int LAST_INDEX = Symbol.LAST_INDEX.placeholder();
    private static final int OFFSET = Symbol.OFFSET.placeholder();

    private static final ByteString CLIENT = ByteString.copyFromUtf8("ID-OF-THE-CLIENT");

    /** The descriptors of Ratis' messages, converted to the unshaded protobuf library. */
    private static final FileDescriptor MESSAGES = messages();

    static final Grammar GRAMMAR = new Grammar(templates());

    private enum Entry {
        COMMAND,
        CONFIGURATION,
        NONE
    }

    /** The kinds of commands in {@code PartitionLogCommandCodec}. */
    private enum PartitionCommand {
        APPEND,
        APPEND_IN_TRANSACTION,
        ADVANCE_LOG_START,
        BARRIER,
        FORGET_PRODUCERS
    }

    private static FileDescriptor messages() {
        try {
            return FileDescriptor.buildFrom(
                    FileDescriptorProto.parseFrom(
                            RaftProtos.getDescriptor().toProto().toByteArray()),
                    new FileDescriptor[0]);
        } catch (InvalidProtocolBufferException | DescriptorValidationException e) {
            throw new AssertionError(e);
        }
    }

    private static List<Template> templates() {
        List<Template> templates = new ArrayList<>();
        for (String group : List.of(PARTITION_GROUP, METADATA_GROUP)) {
            List<String> follower = List.of("APPEND " + group);
            templates.add(template("APPEND", group, List.of(), RaftGrammar::append));
            templates.add(template("VOTE", group, follower, RaftGrammar::vote));
            templates.add(template("HEARTBEAT", group, follower, RaftGrammar::heartbeat));
            templates.add(template("START_ELECTION", group, follower, RaftGrammar::startElection));
            templates.add(template("READ_INDEX", group, List.of(), RaftGrammar::readIndex));
            templates.add(template("INSTALL_SNAPSHOT", group, List.of(), RaftGrammar::installSnapshot));
            templates.add(template("PROBE", group, List.of(), raft -> raft.choices.bytes(Inputs.bytes(group))));
        }
        return templates;
    }

    private static Template template(
            String kind, String group, List<String> after, Function<RaftGrammar, byte[]> payload) {
        return new Template(
                kind + " " + group,
                after,
                choices -> Inputs.named(kind, payload.apply(new RaftGrammar(group, choices))));
    }

    private byte[] append() {
        long term = choices.number(TERM + 1, Long.SIZE);
        var append = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(envelope())
                .setLeaderTerm(term)
                .setPreviousLog(position(LAST_TERM, LAST_INDEX))
                .setLeaderCommit(LAST_INDEX + 1);
        Entry kind = choices.variant(List.of(Entry.values()));
        if (kind != Entry.NONE) {
            LogEntryProto.Builder entry = kind == Entry.COMMAND ? command(term) : configuration();
            append.addEntries(entry.setTerm(term).setIndex(LAST_INDEX + 1));
        }
        return generate(append);
    }

    private byte[] vote() {
        return generate(RequestVoteRequestProto.newBuilder()
                .setServerRequest(envelope())
                .setCandidateTerm(TERM + 1)
                .setCandidateLastEntry(position(LAST_TERM, LAST_INDEX)));
    }

    /** The layout is that of {@code CoalescedHeartbeat}. */
    private byte[] heartbeat() {
        byte[] leader = peerId(PeerGrammar.PEER).toByteArray();
        return choices.maybeCorrupt(Bytes.concat(Bytes.int32(leader.length), leader, Inputs.bytes(group), int64(TERM)));
    }

    private byte[] startElection() {
        return generate(StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(envelope())
                .setLeaderLastEntry(position(LAST_TERM, LAST_INDEX)));
    }

    private byte[] readIndex() {
        return generate(ReadIndexRequestProto.newBuilder()
                .setServerRequest(envelope())
                .setClientRequest(RaftClientRequestProto.newBuilder()
                        .setRpcRequest(envelope().toBuilder().setRequestorId(CLIENT))
                        .setRead(ReadRequestTypeProto.getDefaultInstance())));
    }

    private byte[] installSnapshot() {
        return generate(InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(envelope())
                .setLeaderTerm(TERM + 1)
                .setLastRaftConfigurationLogEntryProto(
                        configuration().setTerm(TERM + 1).setIndex(LAST_INDEX + 1))
                .setNotification(InstallSnapshotRequestProto.NotificationProto.newBuilder()
                        .setFirstAvailableTermIndex(position(TERM + 1, LAST_INDEX + 2))));
    }

    private LogEntryProto.Builder command(long term) {
        var entry = StateMachineLogEntryProto.newBuilder().setClientId(CLIENT).setCallId(Symbol.COUNTER.placeholder());
        byte[] command = group.equals(METADATA_GROUP) ? PeerGrammar.command(choices) : partitionCommand(term, entry);
        return LogEntryProto.newBuilder().setStateMachineLogEntry(entry.setLogData(ByteString.copyFrom(command)));
    }

    /** Returns a command in the layout of {@code PartitionLogCommandCodec}, and adds its batch to the entry. */
    private byte[] partitionCommand(long term, StateMachineLogEntryProto.Builder entry) {
        return switch (choices.variant(List.of(PartitionCommand.values()))) {
            case APPEND -> Bytes.concat(new byte[] {1, 1}, int64(term), batch(term, -1, entry));
            case APPEND_IN_TRANSACTION ->
                Bytes.concat(
                        new byte[] {2, 1},
                        int64(term),
                        batch(term, 1, entry),
                        Bytes.int32(1),
                        Bytes.int32(0),
                        int64(Symbol.COUNTER.placeholder()),
                        new byte[] {(byte) (choices.next() % 4)},
                        int64(0),
                        int64(0));
            case ADVANCE_LOG_START -> Bytes.concat(new byte[] {1, 2}, int64(term), int64(OFFSET));
            case BARRIER -> Bytes.concat(new byte[] {1, 3}, int64(term));
            case FORGET_PRODUCERS -> Bytes.concat(new byte[] {1, 4}, int64(term), int64(OFFSET));
        };
    }

    /** Adds a batch to the entry, and returns the part of the command that describes it. */
    private byte[] batch(long term, long usualProducer, StateMachineLogEntryProto.Builder entry) {
        byte[] offset = int64(OFFSET);
        byte[] batch = Batches.generate(choices, usualProducer);
        ByteBuffer.wrap(batch).put(offset).putInt(Checksums.BATCH_PREFIX_BYTES, (int) term);
        entry.getStateMachineEntryBuilder().setStateMachineData(ByteString.copyFrom(batch));
        ByteBuffer description = ByteBuffer.allocate(RecordBatch.HEADER_BYTES)
                .put(offset)
                .putInt(1)
                .putInt(batch.length)
                .put(batch, Batches.COUNT_AT, Integer.BYTES)
                .put(batch, Checksums.BATCH_CRC_AT, Integer.BYTES)
                // The producer's id, epoch and sequence follow the timestamp.
                .put(batch, Batches.MAX_TIMESTAMP_AT, Batches.COUNT_AT - Batches.MAX_TIMESTAMP_AT);
        return Arrays.copyOf(description.array(), description.position());
    }

    private byte[] int64(long usual) {
        return ByteBuffer.allocate(Long.BYTES)
                .putLong(choices.number(usual, Long.SIZE))
                .array();
    }

    private byte[] generate(Message.Builder usual) {
        Descriptor type =
                MESSAGES.findMessageTypeByName(usual.getDescriptorForType().getName());
        try {
            return new ProtoGenerator(choices, field -> null)
                    .generate(DynamicMessage.parseFrom(type, usual.build().toByteArray()));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    private RaftRpcRequestProto envelope() {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(peerId(PeerGrammar.PEER))
                .setReplyId(peerId(1))
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(ByteString.copyFromUtf8(group)))
                .build();
    }

    private static LogEntryProto.Builder configuration() {
        var members = RaftConfigurationProto.newBuilder();
        for (int nodeId : List.of(1, PeerGrammar.PEER)) {
            members.addPeers(RaftPeerProto.newBuilder()
                    .setId(peerId(nodeId))
                    .setAddress(PeerGrammar.UNREACHABLE.toString())
                    .setStartupRole(RaftPeerRole.FOLLOWER));
        }
        return LogEntryProto.newBuilder().setConfigurationEntry(members);
    }

    private static TermIndexProto position(long term, long index) {
        return TermIndexProto.newBuilder().setTerm(term).setIndex(index).build();
    }

    private static ByteString peerId(int nodeId) {
        return ByteString.copyFromUtf8("n" + nodeId);
    }
}
