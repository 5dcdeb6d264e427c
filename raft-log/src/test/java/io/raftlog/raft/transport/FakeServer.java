package io.raftlog.raft.transport;

import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.PeerSecurity;
import io.raftlog.raft.workaround.NewReplicaVotes;
import io.raftlog.raft.workaround.PausedGroups;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;

/** A Raft server with only the parts that an append or a snapshot installation needs. */
final class FakeServer {
    /** Handles an append; may block. */
    @FunctionalInterface
    interface Appending {
        CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto append) throws Exception;
    }

    /** Handles the installation of a snapshot. */
    @FunctionalInterface
    interface Installing {
        InstallSnapshotReplyProto install(InstallSnapshotRequestProto request);
    }

    /** The leader that this server's replicas follow, unless they are candidates. */
    static final RaftPeerId LEADER = RaftPeerId.valueOf("n1");

    /** The id of this server. */
    static final RaftPeerId ID = RaftPeerId.valueOf("n2");

    static final ClusterNodes CLUSTER = new HostConfigs.AnyNode("test");

    /** The handshake of {@link #LEADER}. */
    static final PeerTls PLAIN = new PeerTls("test", PeerSecurity.NONE);

    static final Handshake CALLER = new Handshake("test", Optional.empty(), 1, 0, DirectoryEpoch.NONE);

    private FakeServer() {}

    /** The envelope of a request from {@link #LEADER} to this server. */
    static RaftRpcRequestProto.Builder envelope(RaftGroupId group) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(LEADER.toByteString())
                .setReplyId(ID.toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group));
    }

    /** Dispatches calls to a server that handles no proposals and no methods. */
    static PeerCalls calls(RaftServer server, DurableVotes votes, PausedGroups paused, Executor executor) {
        var admission = new PeerAdmission(CLUSTER, server);
        return new PeerCalls(
                server,
                admission,
                (nodeId, payload) -> new CompletableFuture<>(),
                votes,
                new GroupActivity(System::nanoTime),
                new PeerMethods(new Peers(PeerRoutes.DIRECT, admission), admission),
                paused,
                new NewReplicaVotes(),
                group -> false,
                executor);
    }

    /**
     * @param members the configuration of every group
     * @param closing which groups are being closed
     * @param commitIndex the commit index of every group; none has applied an entry
     */
    static RaftServer of(
            RaftConfiguration members,
            Predicate<RaftGroupId> closing,
            LongSupplier commitIndex,
            Appending appending,
            Installing installing) {
        Map<RaftGroupId, RaftServer.Division> divisions = new ConcurrentHashMap<>();
        return proxy(RaftServer.class, (proxy, method, args) -> switch (method.getName()) {
            case "getDivision" ->
                divisions.computeIfAbsent(
                        (RaftGroupId) args[0],
                        group ->
                                proxy(RaftServer.Division.class, (division, called, none) -> switch (called.getName()) {
                                    case "getInfo" -> info(0, false, closing.test(group));
                                    case "getRaftLog" ->
                                        proxy(RaftLog.class, (log, getter, no) -> commitIndex.getAsLong());
                                    default -> members;
                                }));
            case "getId" -> ID;
            case "appendEntriesAsync" -> appending.append((AppendEntriesRequestProto) args[0]);
            case "installSnapshot" -> installing.install((InstallSnapshotRequestProto) args[0]);
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    /**
     * @param candidate selects the groups whose replica is a candidate; all other replicas are followers in {@code
     *     term}
     * @param closing which groups are being closed
     */
    static RaftServer of(
            long term, Predicate<RaftGroupId> candidate, Predicate<RaftGroupId> closing, Appending appending) {
        return proxy(RaftServer.class, (proxy, method, args) -> switch (method.getName()) {
            case "getDivision" ->
                division(term, candidate.test((RaftGroupId) args[0]), closing.test((RaftGroupId) args[0]));
            case "getId" -> ID;
            case "appendEntriesAsync" -> appending.append((AppendEntriesRequestProto) args[0]);
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    static RaftServer.Division division(long term, boolean candidate, boolean closing) {
        DivisionInfo info = info(term, candidate, closing);
        return proxy(RaftServer.Division.class, (proxy, method, args) -> switch (method.getName()) {
            case "getStateMachine" -> new AnyEntries();
            case "getRaftConf" -> proxy(RaftConfiguration.class, (configuration, query, roles) -> List.of());
            default -> info;
        });
    }

    private static final class AnyEntries extends BaseStateMachine implements AppendValidator {
        @Override
        public boolean isSavingVote() {
            return false;
        }

        @Override
        public void validate(AppendEntriesRequestProto request) {}
    }

    private static DivisionInfo info(long term, boolean candidate, boolean closing) {
        return proxy(DivisionInfo.class, (proxy, method, args) -> switch (method.getName()) {
            case "isFollower" -> !candidate;
            case "isCandidate" -> candidate;
            case "isListener", "isLeader" -> false;
            case "getLastAppliedIndex" -> RaftLog.INVALID_LOG_INDEX;
            case "getLeaderId" -> candidate ? null : LEADER;
            case "getCurrentTerm" -> term;
            case "getLifeCycleState" -> closing ? LifeCycle.State.CLOSING : LifeCycle.State.RUNNING;
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
