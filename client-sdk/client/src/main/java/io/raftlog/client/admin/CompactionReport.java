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
 * @param silentNodes the nodes that did not respond, with the reason
 */
public record CompactionReport(List<Replica> replicas, Map<Integer, String> silentNodes) {
    /**
     * One replica.
     *
     * @param firstDirtyOffset everything below it, exclusive, is compacted
     * @param touchableOffset records from here on cannot be compacted yet, because the Raft log still refers to their
     *     bytes
     * @param highWatermark the end of the committed records, exclusive
     * @param requested whether {@link Admin#compactNow} was called and is not finished here
     * @param working whether some of that can be compacted now; if not, it continues by itself once the Raft log is
     *     purged
     */
    public record Replica(
            int partition,
            int nodeId,
            long firstDirtyOffset,
            long touchableOffset,
            long highWatermark,
            boolean requested,
            boolean working) {}

    public CompactionReport {
        replicas = List.copyOf(replicas);
        silentNodes = Map.copyOf(silentNodes);
    }

    /**
     * Whether every node responded, and none has unfinished work from {@link Admin#compactNow}. A node that was
     * restarted since has forgotten the request; see {@link #reaches}.
     */
    public boolean done() {
        return silentNodes.isEmpty() && replicas.stream().noneMatch(Replica::requested);
    }

    /**
     * Whether every replica is compacted up to the end that its partition had in an earlier report. Also detects nodes
     * that were restarted, or did not respond, after {@link Admin#compactNow}: these count as {@link #done}.
     */
    public boolean reaches(CompactionReport earlier) {
        Map<Integer, Long> ends = new HashMap<>();
        earlier.replicas().forEach(each -> ends.merge(each.partition(), each.highWatermark(), Math::max));
        return silentNodes.isEmpty()
                && replicas.stream()
                        .allMatch(each ->
                                each.firstDirtyOffset() >= ends.getOrDefault(each.partition(), each.highWatermark()));
    }
}
