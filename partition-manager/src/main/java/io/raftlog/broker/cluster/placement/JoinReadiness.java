package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.raft.RaftMember;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Decides whether a node can be added to a Raft group: two consecutive checks must find the group open on that node.
 * The group must be open first, because Ratis 3.3.1 cannot open it once its leader is sending to the node. The node
 * would then have to be restarted.
 *
 * <p>Confined to one thread.
 */
final class JoinReadiness {
    private record JoiningReplica(UUID group, RaftMember node) {}

    private final RaftGroups groups;
    private final Set<JoiningReplica> seen = new HashSet<>();

    JoinReadiness(RaftGroups groups) {
        this.groups = groups;
    }

    /**
     * Returns whether each wanted node that is not a voter yet had its replica open in two consecutive calls. Probes
     * those nodes, and so may block for seconds.
     */
    boolean areReady(UUID group, List<RaftMember> wanted, Set<Integer> voters) {
        boolean ready = true;
        for (RaftMember member : wanted) {
            if (!voters.contains(member.nodeId())) {
                JoiningReplica newcomer = new JoiningReplica(group, member);
                if (!groups.isOpenOn(group, member)) {
                    seen.remove(newcomer);
                    ready = false;
                } else if (seen.add(newcomer)) {
                    ready = false;
                }
            }
        }
        if (ready) {
            wanted.forEach(member -> seen.remove(new JoiningReplica(group, member)));
        }
        return ready;
    }
}
