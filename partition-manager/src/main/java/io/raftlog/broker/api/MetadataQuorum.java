package io.raftlog.broker.api;

import java.util.List;

/**
 * The state of the metadata Raft group, as seen by its leader. Offsets are Raft log indexes.
 *
 * <p>Immutable.
 *
 * @param highWatermark the end of the committed entries, exclusive
 * @param replicas all replicas, including the leader's
 */
public record MetadataQuorum(int leaderId, long term, long highWatermark, List<Replica> replicas) {
    /**
     * @param voter false while the replica catches up to become a voter
     * @param lag how many of the leader's entries the replica lacks
     * @param silentMs the time since its last response to the leader
     */
    public record Replica(int nodeId, boolean voter, long lag, long silentMs) {}

    public MetadataQuorum {
        replicas = List.copyOf(replicas);
    }
}
