package io.raftlog.raft.journal;

/**
 * A replica's current term and its vote in that term (Raft §5.2).
 *
 * <p>Immutable.
 *
 * @param votedFor the peer id of the candidate; empty if the replica has not voted in this term
 */
public record Vote(long term, String votedFor) {
    /** The vote of a new replica. */
    public static final Vote NONE = new Vote(0, "");

    /** A number that grows with each change of a replica's vote; 0 for {@link #NONE}. Compare it as unsigned. */
    public long ordinal() {
        return 2 * term + (votedFor.isEmpty() ? 0 : 1);
    }

    /** Whether this vote may replace {@code earlier}: it has a later term, or is the first vote in the same term. */
    boolean follows(Vote earlier) {
        return term > earlier.term || (term == earlier.term && earlier.votedFor.isEmpty() && !votedFor.isEmpty());
    }

    @Override
    public String toString() {
        return "term " + term + " and " + (votedFor.isEmpty() ? "no vote" : "a vote for " + votedFor);
    }
}
