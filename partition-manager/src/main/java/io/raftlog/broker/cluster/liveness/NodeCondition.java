package io.raftlog.broker.cluster.liveness;

import io.raftlog.model.PartitionId;
import java.util.Set;

/**
 * What a node reports in its heartbeats about its disk, its CPU and its links.
 *
 * <p>Immutable.
 *
 * @param diskFull whether the free space is below {@code disk.free.min.bytes}
 * @param diskLatencyMs how long the last durable write of a small file took, or has taken so far
 * @param schedulingDelayMs see {@link Impairment#schedulingDelayMs}
 * @param quorumRoundTripMs see {@link Liveness#quorumRoundTripMs}
 * @param heard the nodes whose heartbeats it receives
 * @param damaged the partitions whose replica on the node is damaged, or cannot use the bucket
 */
public record NodeCondition(
        boolean diskFull,
        long diskLatencyMs,
        long schedulingDelayMs,
        long quorumRoundTripMs,
        boolean leadsMetadata,
        Set<Integer> heard,
        Set<PartitionId> damaged) {
    public static final NodeCondition UNKNOWN = new NodeCondition(false, 0, 0, 0, false, Set.of(), Set.of());
}
