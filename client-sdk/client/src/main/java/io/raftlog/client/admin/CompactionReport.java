package io.raftlog.client.admin;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How far the replicas of a topic are compacted.
 *
 * <p>Immutable.
 *
 * @param replicas ordered by partition, then node
 * @param unreachableNodes the nodes that did not respond, with the reason
 */
public record CompactionReport(List<Replica> replicas, Map<Integer, String> unreachableNodes) {
    /**
     * One replica.
     *
     * @param firstDirtyOffset the offset below which all records are compacted
     * @param firstUncleanableOffset the first offset that cannot be compacted yet, because the Raft log still refers to
     *     its record
     * @param highWatermark the end of the committed records, exclusive
     * @param requested whether this replica has an unfinished request from {@link Admin#compactNow}
     * @param working whether the requested compaction can make progress now; if not, it continues automatically once
     *     the Raft log is purged
     */
    public record Replica(
            int partition,
            int nodeId,
            long firstDirtyOffset,
            long firstUncleanableOffset,
            long highWatermark,
            boolean requested,
            boolean working) {}

    public CompactionReport {
        replicas = List.copyOf(replicas);
        unreachableNodes = Map.copyOf(unreachableNodes);
    }

    /**
     * Returns whether every node responded and no {@link Admin#compactNow} request is pending. A node that restarts
     * forgets its pending request, and so appears to be done. Use {@link #reaches} to detect that case.
     */
    public boolean done() {
        return unreachableNodes.isEmpty() && replicas.stream().noneMatch(Replica::requested);
    }

    /**
     * Whether every replica is compacted up to the high watermark that its partition had in an earlier report. Unlike
     * {@link #done}, this detects a node that lost or never received the request of {@link Admin#compactNow}.
     */
    public boolean reaches(CompactionReport earlier) {
        Map<Integer, Long> ends = new HashMap<>();
        earlier.replicas().forEach(each -> ends.merge(each.partition(), each.highWatermark(), Math::max));
        return unreachableNodes.isEmpty()
                && replicas.stream()
                        .allMatch(each ->
                                each.firstDirtyOffset() >= ends.getOrDefault(each.partition(), each.highWatermark()));
    }
}
