package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteGroupState;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.ratis.Bytes;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real replica on node 3, to which a test sends messages of its own making. The other nodes have no replica, and only
 * lend their transports. Node 2 plays the leader.
 */
abstract class ScriptedPeers {
    static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Duration NEVER = Duration.ofMinutes(10);
    static final long TERM = 1_000;
    static final int VICTIM = 3;
    static final int LEADER = 2;
    static final int SUCCESSOR = 1;
    private static final PartitionId PARTITION = new PartitionId(PartitionId.toTopicId(new UUID(17, 42L << 32)), 0);
    static final UUID GROUP = PARTITION.asUuid();

    @TempDir
    private Path folder;

    private final List<RaftMember> nodes = LoopbackMembers.of(5);
    final List<RaftMember> members = nodes.subList(0, 3);
    final Map<Integer, RaftHost> hosts = new ConcurrentHashMap<>();
    final Map<Integer, PartitionReplica> replicas = new ConcurrentHashMap<>();
    private final List<String> halts = new CopyOnWriteArrayList<>();
    final Set<Integer> fenced = ConcurrentHashMap.newKeySet();
    volatile Optional<UUID> metadataGroup = Optional.empty();

    @AfterEach
    void stop() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close();
        }
        assertThat(halts).isEmpty();
    }

    void followLeader() throws IOException {
        node(VICTIM).addGroup(GROUP, members);
        assertAccepted(firstAppend(LEADER));
    }

    AppendEntriesRequestProto.Builder firstAppend(int from) {
        return append(from, 0, configuration(0, peers())).clearPreviousLog();
    }

    List<RaftPeerProto> peers() {
        return members.stream()
                .map(member -> PeerIds.peer(member).getRaftPeerProto())
                .toList();
    }

    /** An append that follows the entry at {@code previous} and commits all entries. */
    static AppendEntriesRequestProto.Builder append(int from, long previous, LogEntryProto.Builder... entries) {
        var append = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(envelope(from))
                .setLeaderTerm(TERM)
                .setPreviousLog(TermIndexProto.newBuilder().setTerm(TERM).setIndex(previous))
                .setLeaderCommit(previous + entries.length);
        List.of(entries).forEach(append::addEntries);
        return append;
    }

    static RaftRpcRequestProto.Builder envelope(int from) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(PeerIds.of(from).toByteString())
                .setReplyId(PeerIds.of(VICTIM).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(GROUP)));
    }

    static LogEntryProto.Builder entry(long index) {
        return LogEntryProto.newBuilder().setTerm(TERM).setIndex(index);
    }

    static LogEntryProto.Builder configuration(long index, List<RaftPeerProto> voters) {
        return entry(index)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder().addAllPeers(voters));
    }

    static LogEntryProto.Builder command(long index, ByteBuffer command) {
        return entry(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setClientId(ByteString.copyFromUtf8("0123456789abcdef"))
                        .setCallId(index)
                        .setLogData(Bytes.share(command)));
    }

    static LogEntryProto.Builder with(LogEntryProto.Builder entry, ByteBuffer data) {
        entry.getStateMachineLogEntryBuilder()
                .setStateMachineEntry(StateMachineEntryProto.newBuilder().setStateMachineData(Bytes.share(data)));
        return entry;
    }

    /** A valid entry with one record at this offset. */
    static LogEntryProto.Builder records(long index, long offset) {
        return with(command(index, appendOf(TERM, offset, batch(offset))), batch(offset));
    }

    static ByteBuffer appendOf(long term, long offset, ByteBuffer batch) {
        return encode(new AppendBatches(term, offset, List.of(BatchMeta.of(RecordBatch.of(batch)))));
    }

    static ByteBuffer encode(PartitionLogCommand command) {
        return PartitionLogCommandCodec.encode(command, Format.NEWEST_LEVEL);
    }

    static ByteBuffer batch(long offset) {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 10);
        builder.tryAppend(1_000, null, UTF_8.encode("value"), List.of());
        ByteBuffer batch = builder.build(-1, (short) -1, -1);
        return batch.put(0, RecordBatch.of(batch).stampedPrefix(offset, (int) TERM), 0, RecordBatch.PREFIX_BYTES);
    }

    void assertAccepted(AppendEntriesRequestProto.Builder append) throws IOException {
        assertAccepted(append, LEADER);
    }

    void assertAccepted(AppendEntriesRequestProto.Builder append, int from) throws IOException {
        assertThat(rpc(from).appendEntries(append.build()).getResult()).isEqualTo(AppendResult.SUCCESS);
    }

    RaftMember member(int nodeId) {
        return nodes.get(nodeId - 1);
    }

    /** The transport of a node, connected to the victim. */
    RaftServerRpc rpc(int nodeId) throws IOException {
        RaftHost host = node(nodeId);
        await().until(() ->
                host.peers().probe(GROUP, member(VICTIM)) != RemoteGroupState.UNREACHABLE || fenced.contains(nodeId));
        return host.raftServer().getServerRpc();
    }

    /** Returns a node, which is started if necessary. */
    RaftHost node(int nodeId) throws IOException {
        RaftHost host = hosts.get(nodeId);
        if (host == null) {
            var config = HostConfigs.of(
                    nodeId,
                    folder.resolve("raft-" + nodeId),
                    member(nodeId).address(),
                    NEVER,
                    (reason, cause) -> halts.add(reason + ": " + cause),
                    RaftLogPolicy.DEFAULT,
                    new ThreeNodes());
            host = RaftHost.start(config, group -> machine(nodeId));
            host.peers().port().addNode(member(VICTIM));
            hosts.put(nodeId, host);
        }
        return host;
    }

    /** Opens the state machine of a replica: by default that of a partition. */
    ReplicatedStateMachine machine(int nodeId) {
        try {
            var settings = new PartitionReplica.Settings(4 << 20, 4096);
            var replica = PartitionReplica.open(PARTITION, folder.resolve("log-" + nodeId), settings, Runnable::run);
            replicas.put(nodeId, replica);
            return replica.machine();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private final class ThreeNodes implements ClusterNodes {
        @Override
        public String clusterId() {
            return "test";
        }

        @Override
        public boolean contains(int nodeId) {
            return nodeId <= members.size();
        }

        @Override
        public Optional<UUID> metadataGroup() {
            return metadataGroup;
        }

        @Override
        public Optional<String> refusal(int nodeId, long generation) {
            return fenced.contains(nodeId) ? Optional.of("it is fenced") : Optional.empty();
        }
    }
}
