package io.raftlog.raft.transport;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.raftlog.common.Futures;
import io.raftlog.common.ThrottledLog;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.workaround.DepartingLeader;
import io.raftlog.raft.workaround.ElectionTimers;
import io.raftlog.raft.workaround.JoiningVoter;
import io.raftlog.raft.workaround.MatchedCommit;
import io.raftlog.raft.workaround.NewReplicaVotes;
import io.raftlog.raft.workaround.UnknownCandidate;
import java.io.IOException;
import java.util.BitSet;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.common.collect.MapMaker;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.MoreExecutors;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches incoming calls from other nodes to their replicas, once {@link PeerAdmission} has admitted the
 * caller and {@link RaftMessages} has checked the message.
 *
 * <p>Thread-safe.
 */
final class PeerCalls implements PeerListener.Handshakes {
    private static final Logger LOG = LoggerFactory.getLogger(PeerCalls.class);

    private final RaftServer server;
    private final PeerAdmission admission;
    private final ProposalHandler proposals;

    private final GroupActivity activity;
    private final PeerMethods methods;
    private final OwnedReplicas replicas;
    private final NewReplicaVotes newReplicas;
    private final Predicate<UUID> hasFiles;
    private final Executor blockingExecutor;

    /**
     * The number of each replica's appends that Ratis has accepted and not answered. These may still advance the commit
     * index. The keys are weak, so that a closed replica is forgotten.
     */
    private final Map<RaftServer.Division, AtomicInteger> appendsInFlight =
            new MapMaker().weakKeys().makeMap();

    private final LeaderConfirmations leaders;
    private final ThrottledLog invalid = new ThrottledLog(LOG::warn, System::nanoTime);

    /** @param blockingExecutor runs the calls of methods and the probes, which may block */
    PeerCalls(
            RaftServer server,
            PeerAdmission admission,
            ProposalHandler proposals,
            GroupActivity activity,
            PeerMethods methods,
            OwnedReplicas replicas,
            NewReplicaVotes newReplicas,
            Predicate<UUID> hasFiles,
            Executor blockingExecutor) {
        this.hasFiles = hasFiles;
        this.server = server;
        this.admission = admission;
        this.proposals = proposals;

        this.activity = activity;
        this.methods = methods;
        this.replicas = replicas;
        this.newReplicas = newReplicas;
        this.blockingExecutor = blockingExecutor;

        this.leaders = new LeaderConfirmations(replicas, ElectionTimers::postpone);
    }

    @Override
    public PeerListener.Calls accept(FrameSocket connection) throws IOException {
        Handshake caller = admission.accept(connection, methods::holderOf);
        Executor inOrder = MoreExecutors.newSequentialExecutor(blockingExecutor);
        return new PeerListener.Calls() {
            private volatile boolean inMethod;

            @Override
            public CompletableFuture<Frame.Payload> handle(FrameKind kind, ByteString payload) throws IOException {
                admission.requireAdmitted(caller, connection);
                CompletableFuture<Frame.Payload> reply = kind == FrameKind.CALL || kind == FrameKind.PROBE
                        ? CompletableFuture.supplyAsync(() -> tryHandle(caller, kind, payload), inOrder)
                                .thenCompose(result -> result)
                        : tryHandle(caller, kind, payload);
                if (kind == FrameKind.CALL) {
                    // A response may be large. If calls were queued, their responses would pile up for a caller that
                    // reads none.
                    inMethod = true;
                    inOrder.execute(() -> {
                        inMethod = false;
                        connection.resume();
                    });
                }
                return reply.whenComplete((result, failure) -> logIfInvalid(caller, kind, failure));
            }

            @Override
            public boolean isBusy() {
                return inMethod;
            }

            @Override
            public boolean isKnownNode() {
                return admission.isRegistered(caller);
            }

            @Override
            public void serveStream(ByteString method, FrameSocket socket) throws IOException {
                admission.requireAdmitted(caller, connection);
                methods.serveStream(caller, method, socket);
            }
        };
    }

    private CompletableFuture<Frame.Payload> tryHandle(Handshake caller, FrameKind kind, ByteString payload) {
        try {
            return handle(caller, kind, payload);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void logIfInvalid(Handshake caller, FrameKind kind, @Nullable Throwable failure) {
        if (failure != null && Futures.cause(failure) instanceof InvalidMessageException refused) {
            invalid.log("refusing an invalid " + kind + " from node " + caller.nodeId() + ": " + refused.getMessage());
        }
    }

    /** See {@link PeerListener.Calls#handle}. Each of Raft's messages is checked against its replica, and handled, in one step. */
    CompletableFuture<Frame.Payload> handle(Handshake caller, FrameKind kind, ByteString payload) throws IOException {
        return switch (kind) {
            case APPEND -> reply(append(caller, RaftMessages.parseAppend(payload)));
            case READ_INDEX -> {
                var request = RaftMessages.parse(ReadIndexRequestProto.parser(), payload);
                OwnedReplica replica = admit(caller, request.getServerRequest());
                RaftMessages.check(request);
                yield reply(replica.call(() -> asyncProtocolOf(replica).readIndexAsync(request)));
            }
            case VOTE -> {
                var request = RaftMessages.parse(RequestVoteRequestProto.parser(), payload);
                OwnedReplica replica = admit(caller, request.getServerRequest());
                yield reply(replica.call(
                        () -> !request.getPreVote(), () -> completedFuture(vote(replica.division(), request))));
            }
            case START_ELECTION -> {
                var request = RaftMessages.parse(StartLeaderElectionRequestProto.parser(), payload);
                OwnedReplica replica = admit(caller, request.getServerRequest());
                activity.transferRequested(groupOf(request.getServerRequest()).getUuid());
                yield reply(replica.call(
                        () -> true,
                        () -> completedFuture(protocolOf(replica.division()).startLeaderElection(request))));
            }
            case INSTALL_SNAPSHOT -> {
                var request = RaftMessages.parse(InstallSnapshotRequestProto.parser(), payload);
                OwnedReplica replica = admit(caller, request.getServerRequest());
                yield reply(replica.call(() -> true, () -> completedFuture(install(replica.division(), request))));
            }
            case PROPOSE -> {
                admission.requireOther(caller);
                yield proposals.propose(caller.nodeId(), payload).thenApply(Frame.Payload.Bytes::new);
            }
            case CALL -> methods.handleCall(caller, payload);
            // A node probes the others before it has joined, so the caller need not be a member.
            case PROBE -> completedFuture(new Frame.Payload.Bytes(GroupProbe.response(server, hasFiles, payload)));
            case HEARTBEAT -> completedFuture(confirm(caller, payload));
            case IDENTIFY, STREAM, MESSAGE, REPLY, FAILED ->
                throw new IOException("a " + kind + " frame is not a call");
            case UNKNOWN -> throw new IOException("this version of raftlog does not support this request type");
        };
    }

    /** Returns the replica that a request is for. Throws if it is not open, or if the caller may not send to it. */
    private OwnedReplica admit(Handshake caller, RaftRpcRequestProto envelope) throws IOException {
        RaftMessages.checkEnvelope(envelope, caller.nodeId(), admission.ownId());
        OwnedReplica replica = replicas.get(groupOf(envelope));
        admission.requireMember(caller, replica.division());
        return replica;
    }

    private static RaftServerProtocol protocolOf(RaftServer.Division replica) {
        return (RaftServerProtocol) replica;
    }

    private static RaftServerAsynchronousProtocol asyncProtocolOf(OwnedReplica replica) {
        return (RaftServerAsynchronousProtocol) replica.division();
    }

    private static RaftGroupId groupOf(RaftRpcRequestProto envelope) {
        return ProtoUtils.toRaftGroupId(envelope.getRaftGroupId());
    }

    private Frame.Payload confirm(Handshake caller, ByteString payload) throws IOException {
        admission.requireMember(caller);
        CoalescedHeartbeat heartbeat = CoalescedHeartbeat.read(payload, caller.nodeId());
        BitSet confirmed = leaders.confirm(heartbeat);
        confirmed.stream()
                .forEach(i -> activity.heartbeatConfirmed(
                        heartbeat.groups().get(i).group().getUuid()));
        return new Frame.Payload.Bytes(CoalescedHeartbeat.response(confirmed));
    }

    /** An append only queues its entries, unless it brings a new term, which is forced first. */
    private CompletableFuture<AppendEntriesReplyProto> append(Handshake caller, AppendEntriesRequestProto append)
            throws IOException {
        OwnedReplica replica = admit(caller, append.getServerRequest());
        DivisionInfo info = replica.division().getInfo();
        return replica.call(() -> append.getLeaderTerm() > info.getCurrentTerm(), () -> appendNow(replica, append));
    }

    private CompletableFuture<AppendEntriesReplyProto> appendNow(OwnedReplica replica, AppendEntriesRequestProto append)
            throws IOException {
        RaftServer.Division division = replica.division();
        RaftMessages.check(append, division.getInfo().getCurrentTerm());
        if (LogMatching.namesEntry(append)) {
            ((AppendValidator) division.getStateMachine()).validate(append);
        }
        CompletableFuture<AppendEntriesReplyProto> reply =
                asyncProtocolOf(replica).appendEntriesAsync(MatchedCommit.limit(append));
        AtomicInteger inFlight = appendsInFlight(division);
        inFlight.incrementAndGet();
        return reply.whenComplete((result, failure) -> inFlight.decrementAndGet());
    }

    private AtomicInteger appendsInFlight(RaftServer.Division replica) {
        return appendsInFlight.computeIfAbsent(replica, absent -> new AtomicInteger());
    }

    private RequestVoteReplyProto vote(RaftServer.Division replica, RequestVoteRequestProto request)
            throws IOException {
        RaftMessages.check(request, replica.getInfo().getCurrentTerm());
        admission.requireMayVote();
        RaftGroupId group = PeerTransport.groupOf(request);
        JoiningVoter.promote(replica);
        RequestVoteReplyProto reply = newReplicas.reply(
                group,
                UnknownCandidate.reconsider(
                        replica, request, protocolOf(replica).requestVote(request)));
        activity.leadershipChanged(group.getUuid());
        return reply;
    }

    private InstallSnapshotReplyProto install(RaftServer.Division replica, InstallSnapshotRequestProto request)
            throws IOException {
        InstallSnapshotRequestProto reduced = withoutHarmfulConfiguration(replica, request);
        RaftMessages.check(reduced, replica.getInfo().getCurrentTerm());
        if (reduced.hasLastRaftConfigurationLogEntryProto()) {
            requireNoConfigurationToApply(replica);
        }
        if (replica.getStateMachine() instanceof SeedReceiver receiver) {
            receiver.expectSeed(
                    reduced.hasLastRaftConfigurationLogEntryProto()
                            ? reduced.getLastRaftConfigurationLogEntryProto()
                            : entryOf(replica.getRaftConf()));
        }
        return DepartingLeader.installSnapshot(replica, reduced);
    }

    private static LogEntryProto entryOf(RaftConfiguration members) {
        return LogProtoUtils.toLogEntryProto(members, null, members.getLogEntryIndex());
    }

    /**
     * Refuses a snapshot installation while a configuration entry is about to be applied; the leader retries. The
     * entry would otherwise replace the later members that the request has stored.
     */
    private void requireNoConfigurationToApply(RaftServer.Division replica) throws ServerNotReadyException {

        boolean mayCommit = appendsInFlight(replica).get() > 0;
        long applied = replica.getInfo().getLastAppliedIndex();
        if (replica.getRaftConf().getLogEntryIndex() > applied
                && (mayCommit || replica.getRaftLog().getLastCommittedIndex() > applied)) {
            throw new ServerNotReadyException("the replica has not yet applied its own configuration");
        }
    }

    /**
     * Removes the configuration from a request if it is needless, or Ratis 3.3.1 mishandles it.
     *
     * <ul>
     *   <li>This node already has the configuration. Ratis would clear it briefly, and other threads could see that.
     *   <li>The request was delayed, and its configuration is obsolete. Ratis would drop the newer ones, even while it
     *       refuses the sender, and then count the wrong quorum.
     * </ul>
     */
    private static InstallSnapshotRequestProto withoutHarmfulConfiguration(
            RaftServer.Division replica, InstallSnapshotRequestProto request) {
        LogEntryProto sent = request.getLastRaftConfigurationLogEntryProto();
        return sent.equals(entryOf(replica.getRaftConf())) || isDelayed(request, replica)
                ? request.toBuilder().clearLastRaftConfigurationLogEntryProto().build()
                : request;
    }

    /** Only a later leader may replace a configuration with one of a lower index, and only if that is uncommitted. */
    private static boolean isDelayed(InstallSnapshotRequestProto request, RaftServer.Division replica) {
        if (request.getLeaderTerm() < replica.getInfo().getCurrentTerm()) {
            return true;
        }
        long known = replica.getRaftConf().getLogEntryIndex();
        if (request.getLastRaftConfigurationLogEntryProto().getIndex() >= known) {
            return false;
        }
        TermIndex entry = replica.getRaftLog().getTermIndex(known);
        return known <= replica.getRaftLog().getLastCommittedIndex()
                || (entry != null && entry.getTerm() == request.getLeaderTerm());
    }

    private static CompletableFuture<Frame.Payload> reply(CompletableFuture<? extends MessageLite> reply) {
        return reply.thenApply(Frame.Payload::of);
    }
}
