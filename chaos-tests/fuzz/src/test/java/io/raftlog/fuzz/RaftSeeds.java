package io.raftlog.fuzz;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Empty;
import io.raftlog.fault.hostile.Bytes;
import io.raftlog.fault.hostile.RaftFrames;
import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.peer.v1.LeaderQuery;
import io.raftlog.peer.v1.Ping;
import io.raftlog.peer.v1.RequestPreVotes;
import io.raftlog.peer.v1.SeedRequest;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.common.utils.Utils;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;

/** Generates the frames that another node could send: calls, streams, every metadata command, and Raft's messages. */
final class RaftSeeds {
    /** The id of the node that the fuzzer poses as. */
    static final int PEER = 2;
    /** These stand for the ids of the Raft groups in inputs. */
    static final String METADATA_GROUP = "METADATA-GROUP..";

    static final String PARTITION_GROUP = "PARTITION-GROUP.";

    private static final NodeAddress UNREACHABLE = new NodeAddress("127.0.0.1", 1);
    /** A term that is higher than that of a new node. */
    private static final long TERM = 50;
    /** A new node's Raft logs end below this index. There is a seed for each index at which they may end. */
    private static final int MAX_INDEX = 8;

    private RaftSeeds() {}

    /** Returns the proposal that makes {@link #PEER} a node of the cluster. */
    static byte[] registration() {
        var peer = new RegisteredNode(PEER, new UUID(0, PEER), UNREACHABLE, UNREACHABLE, 0, "");
        return propose(encode(Commands.registerNode(peer, Format.NEWEST_LEVEL)));
    }

    static List<byte[]> all() {
        List<byte[]> seeds = new ArrayList<>();
        seeds.addAll(calls("ping", Ping.getDescriptor()));
        seeds.addAll(calls("pre-votes", RequestPreVotes.getDescriptor()));
        seeds.addAll(calls("leader-queries", LeaderQuery.getDescriptor()));
        seeds.addAll(calls("describe-quorum", Empty.getDescriptor()));
        seeds.add(stream("heartbeats", Empty.getDescriptor()));
        seeds.add(stream("partition-seeds", SeedRequest.getDescriptor()));
        seeds.add(stream("metadata-seeds", SeedRequest.getDescriptor()));
        ProtoSeeds.of(Command.getDescriptor()).forEach(command -> seeds.add(propose(command)));
        seeds.addAll(messages(PARTITION_GROUP, batchEntry()));
        seeds.addAll(messages(METADATA_GROUP, entry(encode(Commands.allocateProducerIds(PEER, 1_000)))));
        return seeds;
    }

    private static byte[] encode(Command command) {
        return Utils.toArray(MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL));
    }

    private static byte[] propose(byte[] command) {
        return Inputs.named("PROPOSE", RaftFrames.proposal(Inputs.bytes(METADATA_GROUP), command));
    }

    private static List<byte[]> calls(String method, Descriptor request) {
        return ProtoSeeds.of(request).stream()
                .map(bytes -> Inputs.named("CALL", Bytes.concat(Inputs.bytes((char) method.length() + method), bytes)))
                .toList();
    }

    private static byte[] stream(String method, Descriptor message) {
        List<byte[]> frames = new ArrayList<>(List.of(Inputs.named("STREAM", Inputs.bytes(method))));
        ProtoSeeds.of(message).forEach(bytes -> frames.add(Inputs.named("MESSAGE", bytes)));
        return Inputs.of(frames);
    }

    private static List<byte[]> messages(String group, LogEntryProto.Builder command) {
        RaftRpcRequestProto envelope = RaftRpcRequestProto.newBuilder()
                .setRequestorId(peerId(PEER))
                .setReplyId(peerId(1))
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(ByteString.copyFromUtf8(group)))
                .build();
        LogEntryProto.Builder members = LogEntryProto.newBuilder()
                .setTerm(TERM)
                .setConfigurationEntry(
                        RaftConfigurationProto.newBuilder().addPeers(peer(1)).addPeers(peer(PEER)));
        List<byte[]> seeds = new ArrayList<>();
        seeds.add(Inputs.named("PROBE", Inputs.bytes(group)));
        seeds.add(frame("READ_INDEX", ReadIndexRequestProto.newBuilder().setServerRequest(envelope)));
        seeds.add(frame(
                "VOTE",
                RequestVoteRequestProto.newBuilder()
                        .setServerRequest(envelope)
                        .setCandidateTerm(TERM)
                        .setCandidateLastEntry(position(1, MAX_INDEX))
                        .setPreVote(true)));
        for (int last = MAX_INDEX; last >= 0; last--) {
            seeds.add(frame(
                    "APPEND",
                    AppendEntriesRequestProto.newBuilder()
                            .setServerRequest(envelope)
                            .setLeaderTerm(TERM)
                            .setPreviousLog(position(1, last))
                            .addEntries(command.setIndex(last + 1))
                            .addEntries(members.setIndex(last + 2))
                            .setLeaderCommit(last + 1)));
        }
        seeds.add(Inputs.named(
                "HEARTBEAT",
                Bytes.concat(
                        Bytes.int32(2), Inputs.bytes("n" + PEER + group), Bytes.int32(0), Bytes.int32((int) TERM))));
        seeds.add(frame(
                "INSTALL_SNAPSHOT",
                InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(envelope)
                        .setLeaderTerm(TERM)
                        .setLastRaftConfigurationLogEntryProto(members.setIndex(2L * MAX_INDEX))
                        .setNotification(InstallSnapshotRequestProto.NotificationProto.newBuilder()
                                .setFirstAvailableTermIndex(position(TERM, 3L * MAX_INDEX)))));
        seeds.add(frame(
                "START_ELECTION",
                StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(envelope)
                        .setLeaderLastEntry(position(1, 1))));
        return seeds;
    }

    /** Returns an entry that appends a batch after the one record of a new node's topic. */
    private static LogEntryProto.Builder batchEntry() {
        ByteBuffer data = ByteBuffer.wrap(BatchTarget.batch(CompressionCodec.NONE));
        RecordBatch batch = RecordBatch.of(data.putLong(0, 1).putInt(Checksums.BATCH_PREFIX_BYTES, (int) TERM));
        // The layout is that of PartitionLogCommandCodec.
        ByteBuffer command = ByteBuffer.allocate(56)
                .put(new byte[] {1, 1})
                .putLong(TERM)
                .putLong(batch.baseOffset())
                .putInt(1)
                .putInt(batch.sizeInBytes())
                .putInt(batch.count())
                .putInt(batch.crc())
                .putLong(batch.maxTimestamp())
                .putLong(batch.producerId())
                .putShort(batch.producerEpoch())
                .putInt(batch.baseSequence());
        LogEntryProto.Builder entry = entry(command.array());
        entry.getStateMachineLogEntryBuilder()
                .setStateMachineEntry(
                        StateMachineEntryProto.newBuilder().setStateMachineData(ByteString.copyFrom(data.array())));
        return entry;
    }

    private static LogEntryProto.Builder entry(byte[] command) {
        return LogEntryProto.newBuilder()
                .setTerm(TERM)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setClientId(ByteString.copyFromUtf8("ID-OF-THE-CLIENT"))
                        .setLogData(ByteString.copyFrom(command)));
    }

    private static byte[] frame(String kind, MessageLite.Builder message) {
        return Inputs.named(kind, message.build().toByteArray());
    }

    private static TermIndexProto position(long term, long index) {
        return TermIndexProto.newBuilder().setTerm(term).setIndex(index).build();
    }

    private static RaftPeerProto peer(int nodeId) {
        return RaftPeerProto.newBuilder()
                .setId(peerId(nodeId))
                .setAddress(UNREACHABLE.toString())
                .setStartupRole(RaftPeerRole.FOLLOWER)
                .build();
    }

    private static ByteString peerId(int nodeId) {
        return ByteString.copyFromUtf8("n" + nodeId);
    }
}
