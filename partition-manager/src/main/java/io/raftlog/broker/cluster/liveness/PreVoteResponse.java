package io.raftlog.broker.cluster.liveness;

import java.util.List;

/**
 * The response to a {@link PreVoteRequest}.
 *
 * <p>Immutable.
 *
 * @param hearsSuspect whether the responder still receives heartbeats from the suspected node; if so, it grants no
 *     pre-votes
 * @param preVotes one for each candidacy, in the same order
 */
public record PreVoteResponse(boolean hearsSuspect, List<PreVote> preVotes) {
    /** The result for one group. */
    public enum PreVote {
        /** The responder cannot decide yet. The candidate should retry. */
        NOT_YET,
        /** The responder would vote for the candidate, and starts no election itself for a while. */
        GRANTED,
        /** The responder is the better candidate, and will start an election. */
        BETTER_CANDIDATE,
        /** The group has another leader. */
        HAS_LEADER,
        NOT_A_VOTER
    }

    public PreVoteResponse {
        preVotes = List.copyOf(preVotes);
    }

    static PreVoteResponse suspectIsAlive() {
        return new PreVoteResponse(true, List.of());
    }
}
