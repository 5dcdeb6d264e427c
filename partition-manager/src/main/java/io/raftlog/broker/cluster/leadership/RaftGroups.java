package io.raftlog.broker.cluster.leadership;

import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The operations that the background tasks perform on this node's Raft groups. See
 * {@link io.raftlog.raft.host.RaftHost} for their semantics.
 *
 * <p>Thread-safe.
 */
public interface RaftGroups {
    /** @param history whether this node's replica has held entries before; if so, it must not be opened empty */
    void add(UUID groupId, List<RaftMember> members, ReplicaHistory history) throws IOException;

    void join(UUID groupId, List<RaftMember> voters) throws IOException;

    /**
     * Makes this node's replica the only voter, starting with {@code term}, and opens the replica. A missing replica is
     * created.
     */
    void takeOver(UUID groupId, int nodeId, long term) throws IOException;

    void remove(UUID groupId) throws IOException;

    Set<UUID> open();

    boolean isOpen(UUID groupId);

    /** The groups that are not opened because they are quarantined, with the reason. */
    Map<UUID, String> quarantined();

    Optional<RaftGroupStatus> status(UUID groupId);

    Optional<RaftGroupMembership> membership(UUID groupId);

    /** Probes whether another node has a group open. May block for seconds. */
    boolean isOpenOn(UUID groupId, RaftMember node);

    /** Whether another node has reported that its replica is damaged. Such a replica votes, but should not lead. */
    boolean isDamagedOn(UUID groupId, int nodeId);

    /** The node that led the group before this node last became its leader; 0 if unknown. */
    int formerLeader(UUID groupId);

    CompletableFuture<Void> setMembers(UUID groupId, List<RaftMember> voters);

    CompletableFuture<Void> resign(UUID groupId);

    CompletableFuture<Boolean> transferLeadership(UUID groupId, int toNodeId, Duration timeout);
}
