package io.raftlog.broker.cluster.liveness;

import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Finds the local replicas that a failover concerns. */
@FunctionalInterface
public interface ElectableReplicas {
    /**
     * Returns the replicas whose last known leader is {@code leaderId}, and those of {@code groups}. A replica that is
     * empty or not open is left out.
     */
    List<ElectableReplica> find(int leaderId, Set<UUID> groups);
}
