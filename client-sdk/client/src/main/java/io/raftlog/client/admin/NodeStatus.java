package io.raftlog.client.admin;

import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;

/**
 * The status of a node, as it reports it.
 *
 * <p>Immutable.
 *
 * @param ready whether it serves clients: its metadata is up to date and all its replicas are open
 * @param metadataLeader the leader of the metadata group, as far as this node knows
 * @param notices problems that it reports about itself
 * @param peers how it sees the other nodes
 * @param quarantined replicas that it holds but does not open
 * @param clusterLevel the cluster level as far as this node knows; the level decides which formats the nodes write
 * @param newestLevel the highest level that this node supports
 * @param maxHeapBytes the maximum size of its Java heap
 * @param javaVersion the version of its Java runtime, such as 17.0.15
 */
public record NodeStatus(
        int nodeId,
        String clusterId,
        String version,
        Duration uptime,
        long pid,
        boolean ready,
        OptionalInt metadataLeader,
        List<ReplicaStatus> replicas,
        List<NodeNotice> notices,
        List<Peer> peers,
        List<QuarantinedReplica> quarantined,
        int clusterLevel,
        int newestLevel,
        long maxHeapBytes,
        String javaVersion) {
    public NodeStatus {
        replicas = List.copyOf(replicas);
        notices = List.copyOf(notices);
        peers = List.copyOf(peers);
        quarantined = List.copyOf(quarantined);
    }

    /**
     * Another node, as this one sees it.
     *
     * @param suspected whether its heartbeats have stopped
     * @param quiet the time since its last heartbeat
     * @param reason why it is suspected, as text; empty if it is not
     */
    public record Peer(int nodeId, boolean suspected, Duration quiet, String reason) {}
}
