package io.raftlog.raft.workaround;

import java.util.Arrays;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LeaderStateImpl;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances a leader's commit index on the thread that has read a follower's reply, which serves all groups.
 *
 * <p>Defect: each leader commits on a thread of its own, which is woken by its own flush and by each follower's reply. That is up to three
 * thread switches for an entry, and only one of them commits it. Ratis 3.3.1 · Upstream: none found · Test: {@code DirectCommitTest}, {@code QuietThreadsTest}
 */
public final class DirectCommit {
    private static final Logger LOG = LoggerFactory.getLogger(DirectCommit.class);

    private DirectCommit() {}

    /** Replaces {@link LeaderState#onFollowerSuccessAppendEntries}. Takes the lock of a replica that leads with settled members. */
    public static void onMatch(RaftServer.Division replica, LeaderState leader, FollowerInfo follower) {
        if (leader.isFollowerBootstrapping(follower) || !tryCommit(replica, leader, follower.getMatchIndex())) {
            leader.onFollowerSuccessAppendEntries(follower);
        } else {
            ((RaftServerImpl) replica).getTransferLeadership().onFollowerAppendEntriesReply(follower);
        }
    }

    private static boolean tryCommit(RaftServer.Division replica, LeaderState leader, long matchIndex) {
        // Checked before the lock too: a deposed leader holds it while it forces its vote, and all groups would wait
        // for that.
        if (!isSettled(replica, leader)) {
            return false;
        }
        if (matchIndex <= replica.getRaftLog().getLastCommittedIndex()) {
            return true;
        }
        synchronized (replica) {
            if (!isSettled(replica, leader)) {
                return false;
            }
            try {
                ((LeaderStateImpl) leader).updateCommit();
                return true;
            } catch (RuntimeException e) {
                LOG.warn("{}: a commit has failed, and is left to the leader's own thread", replica.getMemberId(), e);
                return false;
            }
        }
    }

    /** A change of members stays with the leader's own thread, because its commit may stop the leader. */
    private static boolean isSettled(RaftServer.Division replica, LeaderState leader) {
        var members = replica.getRaftConf();
        return ((LeaderStateImpl) leader).isRunning()
                && members.getLogEntryIndex() <= replica.getRaftLog().getLastCommittedIndex()
                && members.getPeer(replica.getId()) != null;
    }

    /**
     * Whether the flush that a replica has just completed may commit an entry. If it cannot, a follower's reply must still come, and {@link
     * #onMatch} then sees the flush.
     */
    static boolean mayCommitAfterFlush(RaftServer.Division replica) {
        long[] matchIndexes = replica.getInfo().getFollowerMatchIndices();
        if (matchIndexes == null) {
            return false; // A new leader flushes its first entry later.
        }
        long commitIndex = replica.getRaftLog().getLastCommittedIndex();
        return Arrays.stream(matchIndexes).anyMatch(matchIndex -> matchIndex > commitIndex)
                || replica.getRaftConf().getCurrentPeers().size() == 1;
    }
}
