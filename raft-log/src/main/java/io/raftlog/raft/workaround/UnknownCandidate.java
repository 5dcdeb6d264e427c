package io.raftlog.raft.workaround;

import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.server.impl.ServerState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;

/**
 * Lets a replica that has missed a membership change vote for the new member (Raft dissertation §4.1).
 *
 * <p>Defect: a replica refuses every candidate that its own configuration does not name. The new member refuses that replica too,
 * whose log is behind. So the two elect no leader, although they are a majority of the new configuration.
 * Ratis 3.3.1 · Upstream: related to RATIS-1912 · Test: {@code JoiningVoterTest}
 *
 * <p>Confined to the replica's strand.
 */
public final class UnknownCandidate {
    private static final String REASON = "it votes for a member of a later configuration";

    private UnknownCandidate() {}

    /**
     * Returns Ratis' {@code reply}, or a vote if Ratis has refused only because it does not know the candidate. Blocks until that vote is
     * persisted.
     */
    public static RequestVoteReplyProto reconsider(
            RaftServer.Division replica, RequestVoteRequestProto request, RequestVoteReplyProto reply)
            throws IOException {
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        if (reply.getServerReply().getSuccess() || !isUnknown(candidate, replica)) {
            return reply;
        }
        RequestVoteReplyProto.Builder vote = reply.toBuilder()
                .setServerReply(reply.getServerReply().toBuilder().setSuccess(true));

        var server = (RaftServerImpl) replica;
        ServerState state = server.getState();
        if (!mayVote(replica.getInfo(), request) || !isBehind(state, request)) {
            return reply;
        }
        if (request.getPreVote()) {
            return vote.build();
        }
        var _ = server.changeToFollower(
                request.getCandidateTerm(), /* force= */ true, /* allowListener= */ false, REASON, new AtomicBoolean());
        state.grantVote(candidate);
        state.persistMetadata();
        return vote.setTerm(request.getCandidateTerm()).build();
    }

    /** A sole voter has missed no change, because only it can lead. After a recovery, it must not follow the voters that it replaces. */
    private static boolean isUnknown(RaftPeerId candidate, RaftServer.Division replica) {
        Collection<RaftPeer> voters = replica.getRaftConf().getCurrentPeers();
        return voters.size() > 1 && voters.stream().map(RaftPeer::getId).noneMatch(candidate::equals);
    }

    /** In a higher term the replica has not voted yet. A pre-vote is refused while there is a leader (§9.6). */
    private static boolean mayVote(DivisionInfo replica, RequestVoteRequestProto request) {
        return replica.getLifeCycleState() == LifeCycle.State.RUNNING
                && (replica.isFollower() || replica.isCandidate())
                && (request.getPreVote()
                        ? replica.getLeaderId() == null
                        : request.getCandidateTerm() > replica.getCurrentTerm());
    }

    /** A candidate whose log is not ahead has no later configuration: it is a member that was removed. */
    private static boolean isBehind(ServerState state, RequestVoteRequestProto request) {
        TermIndex own = state.getLastEntry();
        return request.getCandidateLastEntry().getTerm() > 0
                && (own == null || own.compareTo(TermIndex.valueOf(request.getCandidateLastEntry())) < 0);
    }
}
