package io.raftlog.raft.workaround;

import io.raftlog.raft.ReplicaHistory;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Ensures that a candidate counts the votes of new replicas.
 *
 * <p>Defect: a candidate with committed entries ignores the vote of a replica with an empty log, because that replica
 * may have lost acknowledged entries. So a partition stays leaderless if its first leader fails before a new replica
 * has an entry. Ratis does count the vote if the reply omits the last entry, so this class removes that field.
 * Ratis 3.3.1 · Upstream: since RATIS-1995, on purpose · Test: {@code NewReplicaVotesTest}
 *
 * <p>Thread-safe.
 */
public final class NewReplicaVotes {
    private final Set<RaftGroupId> neverOpenBefore = ConcurrentHashMap.newKeySet();

    /** Records whether the group's replica is new. Must be called before the group is opened. */
    public void opens(RaftGroupId group, ReplicaHistory history) {
        if (history == ReplicaHistory.NEW) {
            neverOpenBefore.add(group);
        } else {
            neverOpenBefore.remove(group);
        }
    }

    /** Forgets that the group's replica was new, because it may have held entries by the time it is reopened. */
    public void closed(RaftGroupId group) {
        neverOpenBefore.remove(group);
    }

    /**
     * Returns the vote reply to send. If the replica is new and its log is empty, the last entry is removed from the
     * reply.
     */
    public RequestVoteReplyProto reply(RaftGroupId group, RequestVoteReplyProto reply) {
        boolean empty = reply.getLastEntry().getTerm() == 0;
        return empty && neverOpenBefore.contains(group)
                ? reply.toBuilder().clearLastEntry().build()
                : reply;
    }
}
