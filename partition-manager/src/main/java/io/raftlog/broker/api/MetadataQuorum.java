package io.raftlog.broker.api;

import java.util.List;

/**
 * The Raft group of the metadata, as its leader sees it. Offsets count entries of the Raft log.
 *
 * <p>Immutable.
 *
 * @param highWatermark the end of the committed entries, exclusive
 * @param replicas the leader's own included
 */
public record MetadataQuorum(int leaderId, long term, long highWatermark, List<Replica> replicas) {
    /**
     * @param voter false while it catches up to become one
     * @param lag how many of the leader's entries it lacks
     * @param silentMs the time since its last response to the leader
     */
    public record Replica(int nodeId, boolean voter, long lag, long silentMs) {}

    public MetadataQuorum {
        replicas = List.copyOf(replicas);
    }
}
