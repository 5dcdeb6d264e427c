package io.raftlog.raft.transport;

import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.transport.CoalescedHeartbeat.Led;
import java.io.IOException;
import java.util.BitSet;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/**
 * Handles a coalesced heartbeat, which covers many groups at once. Resets the election timer of each local replica that
 * follows the sender. A replica counts as a follower only if it already knows this leader in this term. Any other
 * replica needs a message from its group's own appender, which can also send missing entries.
 *
 * <p>Thread-safe.
 */
final class LeaderConfirmations {
    private final OwnedReplicas replicas;
    private final Predicate<RaftServer.Division> postponeElection;

    /** @param postponeElection resets a replica's election timer; returns false if it is no longer a follower */
    LeaderConfirmations(OwnedReplicas replicas, Predicate<RaftServer.Division> postponeElection) {
        this.replicas = replicas;
        this.postponeElection = postponeElection;
    }

    BitSet confirm(CoalescedHeartbeat heartbeat) {
        var followed = new BitSet(heartbeat.groups().size());
        for (int i = 0; i < heartbeat.groups().size(); i++) {
            followed.set(i, follows(heartbeat.leader(), heartbeat.groups().get(i)));
        }
        return followed;
    }

    private boolean follows(RaftPeerId leader, Led led) {

        try {
            RaftServer.Division replica = replicas.get(led.group()).division();
            DivisionInfo info = replica.getInfo();
            return info.getCurrentTerm() == led.term()
                    && leader.equals(info.getLeaderId())
                    && postponeElection.test(replica);
        } catch (IOException | IllegalStateException notOpen) {
            return false;
        }
    }
}
