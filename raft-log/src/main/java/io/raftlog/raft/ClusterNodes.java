package io.raftlog.raft;

import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/**
 * What this node knows about the nodes of its cluster. The Raft port uses it to decide whom it serves.
 *
 * <p>Thread-safe. Most methods are called for each frame, and must not block.
 */
public interface ClusterNodes {
    String clusterId();

    /** Tells this cluster from others with the same {@link #clusterId}. It may be set once, and connections from before then are closed. */
    default Optional<UUID> founding() {
        return Optional.empty();
    }

    /**
     * Returns why a node with the given {@link #founding} is refused. Called for each handshake, before anything else in it counts.
     * May block, because this node may adopt that founding.
     *
     * @param used whether the node, if it names no founding, is known to have the state of a cluster
     */
    default Optional<String> meet(int nodeId, Optional<UUID> founding, boolean used) throws IOException {
        return Optional.empty();
    }

    /** Whether the node belongs to the cluster, according to this node's metadata, which may be stale. */
    boolean contains(int nodeId);

    /** Whether the node was removed from the cluster, and has not joined again with a new data directory. */
    default boolean wasRemoved(int nodeId) {
        return false;
    }

    default PeerSecurity security() {
        return PeerSecurity.NONE;
    }

    /** The Raft group from which this node learns of other nodes. Its members count as nodes of the cluster. */
    Optional<UUID> metadataGroup();

    /**
     * Returns the cluster generation, which increases with each recovery from a lost majority. It is sent in every
     * handshake.
     */
    default long generation() {
        return 0;
    }

    /**
     * Called when an outgoing connection reaches the expected node of this cluster, before {@link #refusal}. The
     * generation that the peer reports here is more trustworthy than one from an incoming connection, because this node
     * chose the address.
     */
    default void reached(int nodeId, long generation) {}

    /**
     * Returns why a node with the given cluster generation is fenced, or empty if it is not. The connections of a
     * fenced node are closed.
     */
    default Optional<String> refusal(int nodeId, long generation) {
        return Optional.empty();
    }

    /** The highest epoch that another node's data directory has announced. It is sent in each handshake with that node. */
    default DirectoryEpoch epochOf(int nodeId) {
        return DirectoryEpoch.NONE;
    }

    /**
     * Whether this node's data directory is older than another node remembers. The connection is then refused.
     *
     * @param outgoing whether this node chose the address, so that the claim is trustworthy enough to act on
     */
    default boolean isStale(int nodeId, DirectoryEpoch remembered, boolean outgoing) {
        return false;
    }

    /**
     * Called when a node that this one has connected to refuses it, because another process with this node's id responds at
     * the given address. This process must stop.
     */
    default void idInUse(NodeAddress holder) {}

    /** Whether this node's replicas may grant and request votes now. */
    default boolean mayVote() {
        return true;
    }
}
