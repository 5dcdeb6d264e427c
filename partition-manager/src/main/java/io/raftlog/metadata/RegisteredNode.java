package io.raftlog.metadata;

import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.UUID;

/**
 * A node of the cluster, running or not.
 *
 * <p>Immutable.
 *
 * @param directoryId the id of the data directory that holds the node's replicas
 * @param clientAddress where clients reach it
 * @param raftAddress where the other nodes reach it
 * @param maxReplicas how many replicas it can hold, as reported at its last start; 0 if unknown
 * @param replicaLimit a text that names the process limit behind {@code maxReplicas} and says how to raise that limit;
 *     empty if unknown
 * @param rack the node's {@linkplain io.raftlog.model.Racks rack}; empty for none
 */
public record RegisteredNode(
        int nodeId,
        UUID directoryId,
        NodeAddress clientAddress,
        NodeAddress raftAddress,
        int maxReplicas,
        String replicaLimit,
        String rack) {
    private static final int ASSUMED_MAX_REPLICAS = 1_000;

    /** How many replicas may be placed on this node. */
    public int capacity() {
        return maxReplicas == 0 ? ASSUMED_MAX_REPLICAS : maxReplicas;
    }

    /** The refusal of a change after which this node would hold that many replicas. */
    Refusal overCapacity(int replicas) {
        return new Refusal(
                ErrorCode.LIMIT_EXCEEDED,
                "node " + nodeId + " would hold " + replicas + " replicas, more than " + capacity()
                        + ": its process may have no more than "
                        + (replicaLimit.isEmpty() ? "its open files, threads or memory allow" : replicaLimit),
                "raise that limit and restart the node, or create fewer partitions");
    }

    /** The refusal of this node, because the node at {@code owner} has its id. */
    public Refusal idInUse(NodeAddress owner) {
        return new Refusal(
                ErrorCode.CONFIG_BROKEN,
                "node id " + nodeId + " is in use by the node at " + owner,
                "start with an unused node.id and an empty data.dir, see raftlog node list; a machine that replaces node "
                        + nodeId + " needs that node's Raft address");
    }
}
