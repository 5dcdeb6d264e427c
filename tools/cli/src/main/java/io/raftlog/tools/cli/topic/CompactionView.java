package io.raftlog.tools.cli.topic;

import io.raftlog.client.admin.CompactionReport;
import io.raftlog.tools.admin.output.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The output of {@code topic compact}.
 *
 * @param done whether all requested compaction is finished
 * @param unreachableNodes the nodes that did not respond, with the reason
 */
record CompactionView(String topic, boolean done, List<Replica> replicas, Map<Integer, String> unreachableNodes) {
    /**
     * The compaction progress of one replica.
     *
     * @param compactedBelow the offset below which all records are compacted
     * @param state {@code ok}, or what is left to do and why
     */
    record Replica(int partition, int node, long compactedBelow, long end, String state) {}

    static CompactionView of(String topic, CompactionReport report, boolean done) {
        return new CompactionView(
                topic,
                done,
                report.replicas().stream()
                        .map(replica -> new Replica(
                                replica.partition(),
                                replica.nodeId(),
                                replica.firstDirtyOffset(),
                                replica.highWatermark(),
                                state(replica)))
                        .toList(),
                new TreeMap<>(report.unreachableNodes()));
    }

    private static String state(CompactionReport.Replica replica) {
        if (!replica.requested()) {
            return "ok";
        }
        return replica.working()
                ? "compacting"
                : "waiting for the Raft log to release offset " + replica.firstUncleanableOffset();
    }

    /** Returns the lines of the text output. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        Table table = new Table("PARTITION", "NODE", "COMPACTED BELOW", "END", "STATE");
        for (Replica replica : replicas) {
            table.row(replica.partition(), replica.node(), replica.compactedBelow(), replica.end(), replica.state());
        }
        lines.addAll(table.lines());
        unreachableNodes.forEach((node, why) -> lines.add("node " + node + " did not respond: " + why));
        return lines;
    }
}
