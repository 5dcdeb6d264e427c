package io.raftlog.raft.workaround;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LeaderElection;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.server.impl.RoleInfo;

/**
 * Ensures that no election writes to a replica's directory once the replica has closed.
 *
 * <p>Defect: closing does not wait for the election's thread. That thread writes the term and the vote under a lock of
 * its own, not under the replica's.
 * Ratis 3.3.1 · Upstream: RATIS-2761 mends the lock, but not the close · Test: {@code ClosingRaftHostTest}
 */
public final class ClosingCandidate {
    private final Object electionLock;

    private ClosingCandidate(Object electionLock) {
        this.electionLock = electionLock;
    }

    /**
     * Prevents further elections of a replica. Call this before closing the replica, because closing drops the
     * reference to the current election.
     */
    public static ClosingCandidate of(RaftServer.Division replica) {
        synchronized (replica) {
            RoleInfo role = ((RaftServerImpl) replica).getRole();
            role.setLeaderElectionPause(true);
            LeaderElection election = role.leaderElection.get();
            return new ClosingCandidate(election == null ? new Object() : election.server);
        }
    }

    /**
     * Waits until the election has finished any write of the term and vote. Call this after closing the replica, when
     * no new write can start.
     */
    public void awaitCurrentWrite() {
        synchronized (electionLock) {
            // The block is empty, because acquiring the lock is the wait. The election holds this lock from its check
            // that the replica is open until the end of its write.
        }
    }
}
