package io.raftlog.client.admin;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The self-reported status of a node.
 *
 * <p>Immutable.
 *
 * @param ready whether the node serves clients, has contact with a majority, and has opened all its replicas
 * @param metadataLeader the leader of the metadata group, as far as this node knows
 * @param notices the problems that the node reports about itself
 * @param peers the node's view of the other nodes
 * @param quarantined the replicas that the node has quarantined
 * @param clusterLevel the cluster level as far as this node knows; the level determines the formats that nodes write
 * @param newestLevel the highest level that this node supports
 * @param maxHeapBytes the maximum Java heap size
 * @param javaVersion the Java runtime version, such as 25.0.3
 * @param metadataVersion the version of the node's copy of the metadata; lower than the leader's while the node lags
 * @param metadataReplica empty if the node has no replica of the metadata group
 * @param elections the last 256 elections that the node has won since it started, the oldest first
 * @param disk the file system that has the node's data directory
 */
@Unstable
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
        String javaVersion,
        long metadataVersion,
        Optional<MetadataReplica> metadataReplica,
        List<Election> elections,
        Disk disk) {
    public NodeStatus {
        replicas = List.copyOf(replicas);
        notices = List.copyOf(notices);
        peers = List.copyOf(peers);
        quarantined = List.copyOf(quarantined);
        elections = List.copyOf(elections);
    }

    /** Whether this node suspects that another node has failed. */
    public boolean suspects(int peerId) {
        return peers.stream().anyMatch(peer -> peer.nodeId() == peerId && peer.suspected());
    }

    /**
     * The node's replica of the metadata group.
     *
     * @param leaderId the leader of the term, as far as this replica knows
     * @param followers the other voters; empty unless this replica is the leader
     */
    public record MetadataReplica(
            OptionalInt leaderId, long term, long commitIndex, List<ReplicaStatus.Follower> followers) {
        public MetadataReplica {
            followers = List.copyOf(followers);
        }
    }

    /** The free space and the size of a file system. */
    public record Disk(long freeBytes, long totalBytes) {}

    /**
     * The failure detector's view of another node.
     *
     * @param suspected whether the peer is suspected to have failed because its heartbeats have stopped
     * @param heartbeatAge the time since the peer's last heartbeat
     * @param reason why the peer is not considered alive; empty if its heartbeats arrive
     */
    public record Peer(int nodeId, boolean suspected, Duration heartbeatAge, String reason) {}
}
