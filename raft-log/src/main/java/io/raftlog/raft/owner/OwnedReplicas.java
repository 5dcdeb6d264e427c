package io.raftlog.raft.owner;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;

/**
 * The replicas of a node, from the start of their state machine to its close. Unlike Ratis' own lookup, this one never blocks.
 *
 * <p>Thread-safe.
 */
public final class OwnedReplicas {
    private final Map<RaftGroupId, OwnedReplica> replicas = new ConcurrentHashMap<>();

    /** Gives a replica to a loop. Call this while its state machine is initialized, once it has its Raft log. */
    public OwnedReplica add(RaftServer.Division division, ScheduledExecutorService loop, OwnedReplica.Machine machine) {
        var replica = new OwnedReplica(division, loop, machine);
        replicas.put(division.getMemberId().getGroupId(), replica);
        return replica;
    }

    public void remove(OwnedReplica replica) {
        replicas.remove(replica.division().getMemberId().getGroupId(), replica);
    }

    /** Returns the group's replica, which may be opening or closing. */
    public Optional<OwnedReplica> find(RaftGroupId group) {
        return Optional.ofNullable(replicas.get(group));
    }

    /** Returns the group's replica if it {@linkplain OwnedReplica#isOpen is open}. */
    public OwnedReplica get(RaftGroupId group) throws ServerNotReadyException {
        OwnedReplica replica = replicas.get(group);
        if (replica == null || !replica.isOpen()) {
            throw notOpen(group);
        }
        return replica;
    }

    public List<OwnedReplica> all() {
        return List.copyOf(replicas.values());
    }

    static ServerNotReadyException notOpen(RaftGroupId group) {
        return new ServerNotReadyException(group + " is not open on this node");
    }
}
