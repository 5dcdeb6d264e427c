package io.raftlog.broker.cluster.leadership;

import io.raftlog.broker.cluster.liveness.ElectableReplica;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.raft.ReplicaPosition;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Presents the replicas of a Raft host to the failure detector. The election of the metadata group has priority over
 * those of partitions.
 *
 * <p>Thread-safe.
 */
public record HostReplicas(RaftHost host, UUID metadataGroup) implements Liveness.Replicas {
    @Override
    public List<ElectableReplica> find(int leaderId, Set<UUID> groups) {
        Set<UUID> all = new HashSet<>(host.activity().lastLedBy(leaderId));
        all.addAll(groups);
        List<ElectableReplica> replicas = new ArrayList<>(all.size());
        all.forEach(group -> host.position(group).map(this::electable).ifPresent(replicas::add));
        return replicas;
    }

    private ElectableReplica electable(ReplicaPosition position) {
        UUID group = position.group();
        return new ElectableReplica(
                group,
                position.leaderId(),
                position.voters(),
                position.last(),
                group.equals(metadataGroup),
                host.activity().isBusy(group));
    }

    @Override
    public void postponeElection(UUID group) {
        host.postponeElection(group);
    }

    @Override
    public boolean startElection(UUID group) throws IOException {
        return host.startElection(group);
    }
}
