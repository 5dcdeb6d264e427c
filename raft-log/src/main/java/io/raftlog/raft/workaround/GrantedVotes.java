package io.raftlog.raft.workaround;

import java.util.HashSet;
import java.util.Set;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Records the votes granted to this node's replica of a group in its most recent election, to verify that a new leader
 * was really elected.
 *
 * <p>Defect: an election does not hold its replica's lock, so an outdated election can make the replica leader of a
 * later term without votes.
 * Ratis 3.3.1 · Upstream: RATIS-2761 mends the lock, but not the late change of role · Test: {@code OvertakenElectionTest}
 *
 * <p>Thread-safe.
 */
public final class GrantedVotes {
    private final Set<RaftPeerId> voters = new HashSet<>();
    private long term = -1;

    /** Records a vote granted to this replica. Votes of earlier terms are ignored. */
    public synchronized void add(long electionTerm, RaftPeerId voter) {
        if (electionTerm > term) {
            term = electionTerm;
            voters.clear();
        }
        if (electionTerm == term) {
            voters.add(voter);
        }
    }

    /**
     * Whether the granted votes make this replica the leader in {@code electionTerm}. During a membership change, the
     * sole voter of the old configuration needs no votes, because every other candidate would need its vote.
     */
    public synchronized boolean elect(RaftServer.Division division, long electionTerm) {
        return Quorum.isReached(division, electionTerm == term ? voters : Set.of()) || isOnlyFormerMember(division);
    }

    private static boolean isOnlyFormerMember(RaftServer.Division division) {
        var former = division.getRaftConf().getPreviousPeers();
        return former.size() == 1 && former.iterator().next().getId().equals(division.getId());
    }
}
