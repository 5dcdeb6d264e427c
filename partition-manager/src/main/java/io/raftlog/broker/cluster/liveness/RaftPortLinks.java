package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.cluster.liveness.PreVoteRequest.Candidacy;
import io.raftlog.broker.cluster.liveness.PreVoteResponse.PreVote;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.peer.v1.PreVotes;
import io.raftlog.peer.v1.RequestPreVotes;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.PeerPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Receives heartbeats and exchanges pre-votes on the Raft port.
 *
 * <p>Thread-safe.
 */
public final class RaftPortLinks implements PeerLinks {
    private static final PeerPort.Method<RequestPreVotes, PreVotes> PRE_VOTES = new PeerPort.Method<>(
                    "pre-votes", RequestPreVotes.parser(), PreVotes.parser())
            .sentBy(RequestPreVotes::getCandidateId);

    /**
     * How long a stream stays open after its node is suspected. A machine that loses power does not close its
     * connections, so a silent stream must be reopened eventually.
     */
    private static final Duration REOPEN_DELAY = Duration.ofSeconds(10);

    private final PeerPort port;
    private final Duration readTimeout;
    private final Map<Integer, HeartbeatReceiver> receivers = new HashMap<>();
    private boolean closed;

    public RaftPortLinks(PeerPort port, LivenessSettings settings) {
        this.port = port;
        this.readTimeout = settings.suspectAfter().plus(REOPEN_DELAY);
    }

    @Override
    public synchronized void watch(Set<Integer> nodes, Listener listener) {
        if (closed) {
            return;
        }
        receivers.forEach((node, receiver) -> {
            if (!nodes.contains(node)) {
                receiver.close();
            }
        });
        receivers.keySet().retainAll(nodes);
        for (int node : nodes) {
            receivers.computeIfAbsent(node, id -> HeartbeatReceiver.start(port, id, readTimeout, listener));
        }
    }

    @Override
    public CompletableFuture<PreVoteResponse> requestPreVotes(int node, PreVoteRequest request, Duration timeout) {
        return port.call(node, PRE_VOTES, encode(request), timeout).thenApply(RaftPortLinks::decode);
    }

    /** Passes the pre-vote requests of this cluster's nodes to a handler, which must not block. */
    public static PeerPort.Registration servePreVotes(
            PeerPort port, Function<PreVoteRequest, CompletableFuture<PreVoteResponse>> handler) {
        return port.serveCalls(
                PRE_VOTES, request -> handler.apply(decode(request)).thenApply(RaftPortLinks::encode));
    }

    @Override
    public synchronized void close() {
        closed = true;
        receivers.values().forEach(HeartbeatReceiver::close);
        receivers.clear();
    }

    private static RequestPreVotes encode(PreVoteRequest request) {
        RequestPreVotes.Builder message =
                RequestPreVotes.newBuilder().setCandidateId(request.candidate()).setSuspectId(request.suspectId());
        for (Candidacy candidacy : request.candidacies()) {
            message.addCandidaciesBuilder()
                    .setGroupId(ByteStrings.of(candidacy.group()))
                    .setTerm(candidacy.last().term())
                    .setIndex(candidacy.last().index())
                    .setOverride(candidacy.override());
        }
        return message.build();
    }

    private static PreVoteRequest decode(RequestPreVotes message) {
        return new PreVoteRequest(
                message.getCandidateId(),
                message.getSuspectId(),
                message.getCandidaciesList().stream()
                        .map(candidacy -> new Candidacy(
                                Protos.uuid("group_id", candidacy.getGroupId()),
                                new EntryPosition(candidacy.getTerm(), candidacy.getIndex()),
                                candidacy.getOverride()))
                        .toList());
    }

    private static PreVotes encode(PreVoteResponse response) {
        PreVotes.Builder message = PreVotes.newBuilder().setHearsSuspect(response.hearsSuspect());
        response.preVotes().forEach(preVote -> message.addResults(PreVotes.Result.valueOf(preVote.name())));
        return message.build();
    }

    private static PreVoteResponse decode(PreVotes message) {
        return new PreVoteResponse(
                message.getHearsSuspect(),
                message.getResultsList().stream()
                        .map(result -> result == PreVotes.Result.UNRECOGNIZED
                                ? PreVote.NOT_YET
                                : PreVote.valueOf(result.name()))
                        .toList());
    }
}
