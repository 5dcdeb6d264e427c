package io.raftlog.broker.cluster.leadership;

import io.raftlog.broker.cluster.liveness.ElectableReplica;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.raft.ReplicaPosition;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Presents the replicas of a Raft host to the failure detector. The election of the metadata group has priority over
 * those of partitions.
 *
 * <p>Thread-safe.
 */
public record HostReplicas(RaftHost host, UUID metadataGroup) implements Liveness.Replicas {
    @Override
    public List<ElectableReplica> all() {
        List<ReplicaPosition> positions = host.positions();
        List<ElectableReplica> replicas = new ArrayList<>(positions.size());
        for (ReplicaPosition position : positions) {
            boolean urgent = position.group().equals(metadataGroup);
            replicas.add(new ElectableReplica(
                    position.group(), position.leaderId(), position.voters(), position.last(), urgent));
        }
        return replicas;
    }

    @Override
    public boolean startElection(UUID group) throws IOException {
        return host.startElection(group);
    }
}
