package io.raftlog.raft.transport;

import io.raftlog.raft.workaround.ElectionTimers;
import io.raftlog.raft.workaround.NewReplicaVotes;
import io.raftlog.raft.workaround.OpeningGroups;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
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
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches incoming calls from other nodes to the local Raft server.
 *
 * <p>Thread-safe.
 */
final class PeerCalls implements PeerListener.Calls {
    private static final Logger LOG = LoggerFactory.getLogger(PeerCalls.class);

    private final RaftServer server;
    private final ProposalHandler proposals;
    private final DurableVotes votes;
    private final PeerMethods methods;
    private final OpeningGroups opening;
    private final NewReplicaVotes newReplicas;
    private final Executor blockingExecutor;
    private final GroupCallQueues appends;
    private final GroupCallQueues installations;
    private final LeaderConfirmations leaders;

    /** @param blockingExecutor runs the calls that may block. Such a call fails if the executor has no free thread */
    PeerCalls(
            RaftServer server,
            ProposalHandler proposals,
            DurableVotes votes,
            PeerMethods methods,
            OpeningGroups opening,
            NewReplicaVotes newReplicas,
            Executor blockingExecutor) {
        this.server = server;
        this.proposals = proposals;
        this.votes = votes;
        this.methods = methods;
        this.opening = opening;
        this.newReplicas = newReplicas;
        this.blockingExecutor = blockingExecutor;
        this.appends = new GroupCallQueues(blockingExecutor);
        this.installations = new GroupCallQueues(blockingExecutor);
        this.leaders = new LeaderConfirmations(server, opening, ElectionTimers.create()::postpone);
    }

    @Override
    public CompletableFuture<Frame.Payload> handle(FrameKind kind, ByteString payload) throws IOException {
        return switch (kind) {
            case APPEND -> {
                AppendEntriesRequestProto append = parseCopying(AppendEntriesRequestProto.parser(), payload);
                opening.check(append.getServerRequest());
                yield reply(append(append));
            }
            case READ_INDEX -> reply(server.readIndexAsync(parse(ReadIndexRequestProto.parser(), payload)));
            case VOTE -> runBlocking(() -> vote(parse(RequestVoteRequestProto.parser(), payload)));
            case START_ELECTION ->
                runBlocking(() -> {
                    var request = parse(StartLeaderElectionRequestProto.parser(), payload);
                    opening.check(request.getServerRequest());
                    return server.startLeaderElection(request);
                });
            case INSTALL_SNAPSHOT -> reply(install(parse(InstallSnapshotRequestProto.parser(), payload)));
            case PROPOSE ->
                CompletableFuture.supplyAsync(() -> proposals.propose(payload), blockingExecutor)
                        .thenCompose(reply -> reply)
                        .thenApply(Frame.Payload.Bytes::new);
            case CALL -> {
                CompletableFuture<Frame.Payload> reply = methods.handleCall(payload);
                // Writing the reply may block, so the handler's own thread must not do it.
                yield reply.isDone() ? reply : reply.whenCompleteAsync((result, failure) -> {}, blockingExecutor);
            }
            case PROBE ->
                CompletableFuture.completedFuture(new Frame.Payload.Bytes(GroupPresence.response(server, payload)));
            case HEARTBEAT ->
                CompletableFuture.completedFuture(new Frame.Payload.Bytes(
                        CoalescedHeartbeat.response(leaders.confirm(CoalescedHeartbeat.read(payload)))));
            case IDENTIFY -> CompletableFuture.completedFuture(identity());
            case STREAM, MESSAGE, REPLY, FAILED -> throw new IOException("a " + kind + " frame is not a call");
            case UNKNOWN -> throw new IOException("this version of raftlog does not support this request type");
        };
    }

    @Override
    public void serveStream(ByteString method, FrameSocket socket) throws IOException {
        methods.serveStream(server.getId(), method, socket);
    }

    private Frame.Payload identity() {
        return new Frame.Payload.Bytes(ByteString.copyFromUtf8(server.getId().toString()));
    }

    /**
     * Handles an append inline if the replica is a follower in the leader's term, because Ratis then only queues the
     * entries. Any other append may block, and runs on the executor.
     */
    private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto append) throws IOException {
        RaftGroupId group = ProtoUtils.toRaftGroupId(append.getServerRequest().getRaftGroupId());
        DivisionInfo replica = requireNotClosing(group);
        boolean queues =
                (replica.isFollower() || replica.isListener()) && replica.getCurrentTerm() == append.getLeaderTerm();
        return queues
                ? appends.runOrEnqueue(group, () -> appendNow(append))
                : appends.add(group, () -> appendNow(append));
    }

    /** Rejects calls to a closing group, which Ratis would otherwise log as errors or even write to the Raft log. */
    private DivisionInfo requireNotClosing(RaftGroupId group) throws IOException {
        DivisionInfo replica = server.getDivision(group).getInfo();
        if (replica.getLifeCycleState().isClosingOrClosed()) {
            throw new ServerNotReadyException(group + " is closing");
        }
        return replica;
    }

    private CompletableFuture<AppendEntriesReplyProto> appendNow(AppendEntriesRequestProto append) {
        try {
            return server.appendEntriesAsync(append);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        opening.check(request.getServerRequest());
        RequestVoteReplyProto reply = newReplicas.reply(PeerTransport.groupOf(request), server.requestVote(request));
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
     * running.
     */
    private CompletableFuture<InstallSnapshotReplyProto> install(InstallSnapshotRequestProto request) {
        RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
        return installations.add(group, () -> {
            try {
                opening.check(request.getServerRequest());
                requireNotClosing(group);
                return CompletableFuture.completedFuture(server.installSnapshot(withoutKnownMembers(request)));
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
        });
    }

    /**
     * Removes the configuration from a request if this node already has it. Ratis 3.3.0 would otherwise clear the
     * configuration briefly. An election that started in that window would conclude that this node is not a member, and
     * close the group.
     */
    private InstallSnapshotRequestProto withoutKnownMembers(InstallSnapshotRequestProto request) throws IOException {
        RaftConfiguration known = server.getDivision(
                        ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()))
                .getRaftConf();
        return LogProtoUtils.toLogEntryProto(known, null, known.getLogEntryIndex())
                        .equals(request.getLastRaftConfigurationLogEntryProto())
                ? request.toBuilder().clearLastRaftConfigurationLogEntryProto().build()
                : request;
    }

    private static CompletableFuture<Frame.Payload> reply(CompletableFuture<? extends MessageLite> reply) {
        return reply.thenApply(Frame.Payload::of);
    }

    @FunctionalInterface
    private interface BlockingCall {
        MessageLite call() throws IOException;
    }

    private CompletableFuture<Frame.Payload> runBlocking(BlockingCall call) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return Frame.Payload.of(call.call());
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                blockingExecutor);
    }

    /** Parses a message without copying: its byte fields alias the payload. */
    static <T> T parse(Parser<T> parser, ByteString payload) {
        return parse(parser, payload, true);
    }

    /**
     * Parses a message and copies each field. Ratis keeps an entry in memory long after its data is on disk: if the
     * entry shared the payload's array, it would keep all of the data in memory too.
     */
    private static <T> T parseCopying(Parser<T> parser, ByteString payload) {
        return parse(parser, payload, false);
    }

    private static <T> T parse(Parser<T> parser, ByteString payload, boolean shared) {
        try {
            CodedInputStream in = payload.newCodedInput();
            in.enableAliasing(shared);
            T message = parser.parseFrom(in);
            in.checkLastTagWas(0);
            return message;
        } catch (InvalidProtocolBufferException e) {
            throw new CompletionException(e);
        }
    }
}
