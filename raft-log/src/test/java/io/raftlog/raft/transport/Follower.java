package io.raftlog.raft.transport;

import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.workaround.NewReplicaVotes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;

/** A real node 2, to which a test sends the messages of its leader, node 1. Its election timeout outlasts the test. */
final class Follower implements AutoCloseable {
    static final RaftPeerId LEADER = PeerIds.of(1);
    static final long TERM = 7;

    private static final ClusterNodes CLUSTER = new HostConfigs.AnyNode(Wire.CLUSTER_ID);

    private final List<RaftMember> members = LoopbackMembers.of(2);
    private final RaftHost host;
    private final OwnedReplicas replicas;
    private final PeerCalls calls;

    Follower(Path folder, Supplier<ReplicatedStateMachine> machines) throws IOException {
        var config = HostConfigs.of(
                2,
                folder,
                members.getLast().address(),
                Duration.ofMinutes(10),
                (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                },
                RaftLogPolicy.DEFAULT,
                CLUSTER);
        this.host = RaftHost.start(config, group -> machines.get());
        RaftServer server = host.raftServer();
        this.replicas = ((PeerTransport) server.getServerRpc()).replicas();
        var admission = new PeerAdmission(CLUSTER, server, replicas);
        this.calls = new PeerCalls(
                server,
                admission,
                (nodeId, payload) -> new CompletableFuture<>(),
                host.activity(),
                new PeerMethods(new Peers(PeerRoutes.DIRECT, admission, host.loops()), admission),
                replicas,
                new NewReplicaVotes(),
                group -> false,
                Runnable::run);
    }

    OwnedReplicas replicas() {
        return replicas;
    }

    List<RaftMember> members() {
        return members;
    }

    /** Opens a replica of a new group, which knows no leader yet. */
    RaftGroupId open() throws IOException {
        RaftGroupId group = RaftGroupId.randomId();
        host.addGroup(group.getUuid(), members);
        return group;
    }

    /** Makes the replica's later steps wait until the result is completed. */
    CompletableFuture<Boolean> hold(RaftGroupId group) throws IOException {
        var released = new CompletableFuture<Boolean>();
        replicas.get(group).call(() -> true, () -> CompletableFuture.completedFuture(released.join()));
        return released;
    }

    CompletableFuture<Frame.Payload> handle(FrameKind kind, ByteString payload) throws IOException {
        return calls.handle(Wire.handshakeOf(1), kind, payload);
    }

    CompletableFuture<AppendEntriesReplyProto> handle(AppendEntriesRequestProto.Builder append) throws IOException {
        return handle(FrameKind.APPEND, append.build().toByteString())
                .thenApply(reply -> (AppendEntriesReplyProto) ((Frame.Payload.Message) reply).message());
    }

    static RaftRpcRequestProto.Builder envelope(RaftGroupId group) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(LEADER.toByteString())
                .setReplyId(PeerIds.of(2).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group));
    }

    /** An append in {@link #TERM} that has no entries, and commits none. */
    static AppendEntriesRequestProto.Builder heartbeat(RaftGroupId group) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(envelope(group))
                .setLeaderTerm(TERM)
                .setLeaderCommit(RaftLog.INVALID_LOG_INDEX);
    }

    @Override
    public void close() throws IOException {
        host.close();
    }
}
