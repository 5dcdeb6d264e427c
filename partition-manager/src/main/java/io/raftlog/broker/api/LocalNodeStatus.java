package io.raftlog.broker.api;

import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The state of a node and its replicas at one time.
 *
 * <p>Immutable.
 *
 * @param ready whether its metadata is up to date and every replica assigned to it is open
 * @param metadataLeaderId 0 if unknown
 * @param peers the other nodes, as its failure detector sees them
 * @param quarantined the replicas that are not opened, with the reason
 */
public record LocalNodeStatus(
        int nodeId,
        String clusterId,
        String version,
        Duration uptime,
        long pid,
        boolean ready,
        int metadataLeaderId,
        List<Replica> replicas,
        List<StatusNotice> notices,
        List<PeerHealth> peers,
        Map<PartitionId, String> quarantined) {
    public record Replica(PartitionId partition, PartitionReplica.Status status) {}

    public LocalNodeStatus {
        replicas = List.copyOf(replicas);
        notices = List.copyOf(notices);
        peers = List.copyOf(peers);
        quarantined = Map.copyOf(quarantined);
    }
}
