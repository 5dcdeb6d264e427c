package io.raftlog.raft.transport;

import io.raftlog.common.Futures;
import io.raftlog.common.ThrottledLog;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.workaround.AtomicAppend;
import io.raftlog.raft.workaround.ElectionTimers;
import io.raftlog.raft.workaround.JoiningVoter;
import io.raftlog.raft.workaround.MatchedCommit;
import io.raftlog.raft.workaround.NewReplicaVotes;
import io.raftlog.raft.workaround.PausedGroups;
import io.raftlog.raft.workaround.UnknownCandidate;
import java.io.IOException;
import java.util.BitSet;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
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
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.common.collect.MapMaker;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.MoreExecutors;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches incoming calls from other nodes to the local Raft server, once {@link PeerAdmission} has admitted the
 * caller and {@link RaftMessages} has checked the message.
 *
 * <p>Thread-safe.
 */
final class PeerCalls implements PeerListener.Handshakes {
    private static final Logger LOG = LoggerFactory.getLogger(PeerCalls.class);

    private final RaftServer server;
    private final PeerAdmission admission;
    private final ProposalHandler proposals;
    private final DurableVotes votes;
    private final GroupActivity activity;
    private final PeerMethods methods;
    private final PausedGroups paused;
    private final NewReplicaVotes newReplicas;
    private final Predicate<UUID> hasFiles;
    private final Executor blockingExecutor;
    /** Orders the appends and snapshot installations of each group. */
    private final GroupCallQueues queues;
    /**
     * The number of each replica's appends that Ratis has accepted and not answered. These may still advance the commit
     * index. The keys are weak, because a replica that closes never answers its appends.
     */
    private final Map<RaftServer.Division, AtomicInteger> appendsInFlight =
            new MapMaker().weakKeys().makeMap();

    private final LeaderConfirmations leaders;
    private final ThrottledLog invalid = new ThrottledLog(LOG::warn, System::nanoTime);

    /** @param blockingExecutor runs the calls that may block. Such a call fails if the executor has no free thread */
    PeerCalls(
            RaftServer server,
            PeerAdmission admission,
            ProposalHandler proposals,
            DurableVotes votes,
            GroupActivity activity,
            PeerMethods methods,
            PausedGroups paused,
            NewReplicaVotes newReplicas,
            Predicate<UUID> hasFiles,
            Executor blockingExecutor) {
        this.hasFiles = hasFiles;
        this.server = server;
        this.admission = admission;
        this.proposals = proposals;
        this.votes = votes;
        this.activity = activity;
        this.methods = methods;
        this.paused = paused;
        this.newReplicas = newReplicas;
        this.blockingExecutor = blockingExecutor;
        this.queues = new GroupCallQueues(blockingExecutor);
        this.leaders = new LeaderConfirmations(server, paused, ElectionTimers::postpone);
    }

    @Override
    public PeerListener.Calls accept(FrameSocket connection) throws IOException {
        Handshake caller = admission.accept(connection, methods::holderOf);
        Executor replies = MoreExecutors.newSequentialExecutor(blockingExecutor);
        return new PeerListener.Calls() {
            @Override
            public CompletableFuture<Frame.Payload> handle(FrameKind kind, ByteString payload) throws IOException {
                admission.requireAdmitted(caller, connection);
                try {
                    CompletableFuture<Frame.Payload> reply = PeerCalls.this.handle(caller, kind, payload);
                    // Writing a reply blocks if the caller does not read. That must not stall a method's handler or the
                    // apply thread, so these replies are written by a sequential executor for each connection.
                    return (kind == FrameKind.CALL || kind == FrameKind.PROPOSE) && !reply.isDone()
                            ? reply.whenCompleteAsync((result, failure) -> {}, replies)
                            : reply.whenComplete((result, failure) -> logIfInvalid(caller, kind, failure));
                } catch (InvalidMessageException e) {
                    logIfInvalid(caller, kind, e);
                    throw e;
                }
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

    private void logIfInvalid(Handshake caller, FrameKind kind, @Nullable Throwable failure) {
        if (failure != null && Futures.cause(failure) instanceof InvalidMessageException refused) {
            invalid.log("refusing an invalid " + kind + " from node " + caller.nodeId() + ": " + refused.getMessage());
        }
    }

    /** See {@link PeerListener.Calls#handle}. A call uses an executor thread only after it is admitted. */
    CompletableFuture<Frame.Payload> handle(Handshake caller, FrameKind kind, ByteString payload) throws IOException {
        return switch (kind) {
            case APPEND -> reply(append(caller, RaftMessages.parseAppend(payload)));
            case READ_INDEX -> {
                var request = RaftMessages.parse(ReadIndexRequestProto.parser(), payload);
                admit(caller, request.getServerRequest());
                RaftMessages.check(request);
                yield reply(server.readIndexAsync(request));
            }
            case VOTE -> {
                var request = RaftMessages.parse(RequestVoteRequestProto.parser(), payload);
                RaftMessages.check(
                        request, admit(caller, request.getServerRequest()).getCurrentTerm());
                admission.requireMayVote();
                yield runBlocking(request.getServerRequest(), () -> vote(request));
            }
            case START_ELECTION -> {
                var request = RaftMessages.parse(StartLeaderElectionRequestProto.parser(), payload);
                admit(caller, request.getServerRequest());
                activity.transferRequested(groupOf(request.getServerRequest()).getUuid());
                yield runBlocking(request.getServerRequest(), () -> server.startLeaderElection(request));
            }
            case INSTALL_SNAPSHOT ->
                reply(install(caller, RaftMessages.parse(InstallSnapshotRequestProto.parser(), payload)));
            case PROPOSE -> {
                admission.requireOther(caller);
                yield proposals.propose(caller.nodeId(), payload).thenApply(Frame.Payload.Bytes::new);
            }
            case CALL -> methods.handleCall(caller, payload);
            // A node probes the others before it has joined, so the caller need not be a member.
            case PROBE ->
                CompletableFuture.completedFuture(
                        new Frame.Payload.Bytes(GroupProbe.response(server, hasFiles, payload)));
            case HEARTBEAT -> CompletableFuture.completedFuture(confirm(caller, payload));
            case IDENTIFY, STREAM, MESSAGE, REPLY, FAILED ->
                throw new IOException("a " + kind + " frame is not a call");
            case UNKNOWN -> throw new IOException("this version of raftlog does not support this request type");
        };
    }

    /**
     * Returns the state of the replica that a request is for. Throws if the caller may not send to the replica, or if
     * the replica is opening or closing. Ratis would log the calls to a closing group as errors, or even write them to
     * the Raft log.
     */
    private DivisionInfo admit(Handshake caller, RaftRpcRequestProto envelope) throws IOException {
        RaftMessages.checkEnvelope(envelope, caller.nodeId(), admission.ownId());
        paused.check(groupOf(envelope));
        RaftServer.Division replica = server.getDivision(groupOf(envelope));
        admission.requireMember(caller, replica);
        if (replica.getInfo().getLifeCycleState().isClosingOrClosed()) {
            throw new ServerNotReadyException(groupOf(envelope) + " is closing");
        }
        return replica.getInfo();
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

    /**
     * Handles an append inline if the replica is a follower in the leader's term, because Ratis then only queues the
     * entries. Any other append may block, and runs on the executor.
     */
    private CompletableFuture<AppendEntriesReplyProto> append(Handshake caller, AppendEntriesRequestProto append)
            throws IOException {
        DivisionInfo replica = admit(caller, append.getServerRequest());
        RaftMessages.check(append, replica.getCurrentTerm());
        RaftGroupId group = groupOf(append.getServerRequest());
        boolean inline = (replica.isFollower() || replica.isListener())
                && replica.getCurrentTerm() == append.getLeaderTerm()
                && !((AppendValidator) server.getDivision(group).getStateMachine()).isSavingVote();
        return inline
                ? queues.runOrEnqueue(group, () -> appendNow(group, append))
                : queues.add(group, () -> appendNow(group, append));
    }

    private CompletableFuture<AppendEntriesReplyProto> appendNow(RaftGroupId group, AppendEntriesRequestProto append) {
        try {
            return paused.run(group, () -> {
                RaftServer.Division replica = server.getDivision(group);
                if (LogMatching.namesEntry(append)) {
                    ((AppendValidator) replica.getStateMachine()).validate(append);
                }
                CompletableFuture<AppendEntriesReplyProto> reply =
                        AtomicAppend.append(server, replica, MatchedCommit.limit(append));
                AtomicInteger inFlight = appendsInFlight(replica);
                inFlight.incrementAndGet();
                return reply.whenComplete((result, failure) -> inFlight.decrementAndGet());
            });
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private AtomicInteger appendsInFlight(RaftServer.Division replica) {
        return appendsInFlight.computeIfAbsent(replica, absent -> new AtomicInteger());
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        RaftGroupId group = PeerTransport.groupOf(request);
        RaftServer.Division replica = server.getDivision(group);
        JoiningVoter.promote(replica);
        RequestVoteReplyProto reply =
                newReplicas.reply(group, UnknownCandidate.reconsider(replica, request, server.requestVote(request)));
        activity.leadershipChanged(group.getUuid());
        boolean granted = reply.getServerReply().getSuccess() && !request.getPreVote();
        return granted && !maySend(request) ? refused(reply) : reply;
    }

    private boolean maySend(RequestVoteRequestProto request) throws IOException {
        RaftGroupId group = PeerTransport.groupOf(request);
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        boolean confirmed = votes.confirms(group, request.getCandidateTerm(), candidate);
        if (!confirmed) {
            LOG.info(
                    "withholding the vote for {} in term {} of group {}: already voted in this or a later term",
                    candidate,
                    request.getCandidateTerm(),
                    group);
        }
        return confirmed;
    }

    private static RequestVoteReplyProto refused(RequestVoteReplyProto reply) {
        return reply.toBuilder()
                .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
                .build();
    }

    /**
     * Runs a group's snapshot installations sequentially, because a leader may retry while its first request is still
     * running. No append of the group starts meanwhile.
     */
    private CompletableFuture<InstallSnapshotReplyProto> install(Handshake caller, InstallSnapshotRequestProto request)
            throws IOException {
        admit(caller, request.getServerRequest());
        RaftGroupId group = groupOf(request.getServerRequest());
        return queues.add(group, () -> {
            try {
                return CompletableFuture.completedFuture(paused.run(group, () -> installNow(caller, request)));
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
        });
    }

    private InstallSnapshotReplyProto installNow(Handshake caller, InstallSnapshotRequestProto request)
            throws IOException {
        // Repeat the admission check, because the group may have closed itself while the request waited.
        DivisionInfo info = admit(caller, request.getServerRequest());
        // An invalid request must not make the replica step down.
        RaftMessages.check(withoutHarmfulConfiguration(request), info.getCurrentTerm());
        RaftServer.Division replica = server.getDivision(groupOf(request.getServerRequest()));
        return AtomicAppend.underLock(server, replica, request.getServerRequest(), request.getLeaderTerm(), () -> {
            // An election may have made the configuration obsolete meanwhile.
            InstallSnapshotRequestProto reduced = withoutHarmfulConfiguration(request);
            RaftMessages.check(reduced, info.getCurrentTerm());
            if (reduced.hasLastRaftConfigurationLogEntryProto()) {
                requireNoConfigurationToApply(replica);
            }
            return server.installSnapshot(reduced);
        });
    }

    /**
     * Refuses a snapshot installation while a configuration entry is about to be applied; the leader retries. Ratis
     * 3.3.1 stores the configuration both when it installs a snapshot and when it applies such an entry. The two
     * threads would write the same temporary file without a lock.
     */
    private void requireNoConfigurationToApply(RaftServer.Division replica) throws ServerNotReadyException {
        // Look at the appends first, because one that has ended has advanced the commit index before.
        boolean mayCommit = appendsInFlight(replica).get() > 0;
        long applied = replica.getInfo().getLastAppliedIndex();
        if (replica.getRaftConf().getLogEntryIndex() > applied
                && (mayCommit || replica.getRaftLog().getLastCommittedIndex() > applied)) {
            throw new ServerNotReadyException("the replica has not yet applied its own configuration");
        }
    }

    /**
     * Removes the configuration from a request in three cases that Ratis 3.3.1 mishandles.
     *
     * <ul>
     *   <li>This node already has the configuration. Ratis would clear it briefly. An election that started in that
     *       window would conclude that this node is not a member, and close the group.
     *   <li>The configuration removes the leader. Ratis would throw halfway, and then refuse all appends until the next
     *       restart. This node receives the configuration, or its successor, with later entries or notifications.
     *   <li>The request was delayed, and its configuration is obsolete. Ratis would drop the newer ones, even while it
     *       refuses the sender, and then count the wrong quorum.
     * </ul>
     */
    private InstallSnapshotRequestProto withoutHarmfulConfiguration(InstallSnapshotRequestProto request)
            throws IOException {
        RaftServer.Division replica = server.getDivision(groupOf(request.getServerRequest()));
        RaftConfiguration known = replica.getRaftConf();
        LogEntryProto sent = request.getLastRaftConfigurationLogEntryProto();
        ByteString leader = request.getServerRequest().getRequestorId();
        return sent.equals(LogProtoUtils.toLogEntryProto(known, null, known.getLogEntryIndex()))
                        || sent.getConfigurationEntry().getPeersList().stream()
                                .noneMatch(peer -> peer.getId().equals(leader))
                        || isDelayed(request, replica)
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

    private CompletableFuture<Frame.Payload> runBlocking(
            RaftRpcRequestProto envelope, CheckedSupplier<MessageLite, IOException> call) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return Frame.Payload.of(paused.run(groupOf(envelope), call));
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                blockingExecutor);
    }
}
