package io.raftlog.raft.workaround;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;

/**
 * Starts an election at once, by calling the same method as Ratis' election timer. Ratis still
 * handles terms, votes and the comparison of logs.
 *
 * <p>Defect: the only public way to start an election is a request from the leader, which Ratis refuses if the log is
 * empty or the last election had no winner.
 * Ratis 3.3.1 · Upstream: none found · Test: {@code LeaderlessGroupTest}
 *
 * <p>Only a step of the replica may start an election.
 */
public final class RatisCandidate {
    private RatisCandidate() {}

    /**
     * Starts an election in a higher term without a pre-vote, for use when the leader is suspected to have failed.
     * Returns whether the election was started.
     */
    public static boolean startElection(RaftServer.Division division) {
        return isRunningFollower(division) && hasVote(division) && change(division, true);
    }

    /**
     * Starts a pre-vote (Raft dissertation §9.6) if no leader is known or the election timer has expired, and returns
     * whether it was started. The term increases only if the pre-vote succeeds. A removed follower whose timer has
     * expired closes itself instead.
     */
    public static boolean startElectionIfLeaderless(RaftServer.Division division) {
        boolean due = ElectionTimers.overdueMs(division) >= 0
                || (division.getInfo().getLeaderId() == null && hasVote(division));
        return due && isRunningFollower(division) && change(division, false);
    }

    private static boolean isRunningFollower(RaftServer.Division division) {
        return ((RaftServerImpl) division).isRunning() && division.getInfo().isFollower();
    }

    /**
     * Whether this replica is a voter. Ratis closes the group if a non-voter becomes a candidate.
     */
    public static boolean hasVote(RaftServer.Division division) {
        return division.getRaftConf().getCurrentPeers().stream()
                .anyMatch(voter -> voter.getId().equals(division.getId()));
    }

    private static boolean change(RaftServer.Division division, boolean inHigherTerm) {
        ((RaftServerImpl) division).changeToCandidate(inHigherTerm);
        return true;
    }
}
