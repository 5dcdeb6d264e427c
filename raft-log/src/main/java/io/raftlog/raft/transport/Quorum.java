package io.raftlog.raft.transport;

import java.util.Collection;
import java.util.Set;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Checks whether this replica and a set of other members form a quorum. During joint consensus, they must be a majority
 * of both the old and the new voters.
 */
final class Quorum {
    private Quorum() {}

    /** @param others the other members that agree; non-voters are ignored */
    static boolean isReached(RaftServer.Division division, Set<RaftPeerId> others) {
        var members = division.getRaftConf();
        return isReached(division, others, members.getCurrentPeers())
                && (members.getPreviousPeers().isEmpty() || isReached(division, others, members.getPreviousPeers()));
    }

    private static boolean isReached(
            RaftServer.Division division, Set<RaftPeerId> others, Collection<RaftPeer> voters) {
        long count = voters.stream()
                .map(RaftPeer::getId)
                .filter(id -> id.equals(division.getId()) || others.contains(id))
                .count();
        return 2 * count > voters.size();
    }
}
