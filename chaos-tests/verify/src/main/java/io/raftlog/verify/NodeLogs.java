package io.raftlog.verify;

import io.raftlog.fault.FaultKind;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.HistoryRecorder;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.verify.nodelog.FaultPeriod;
import io.raftlog.verify.nodelog.LogRecord;
import io.raftlog.verify.nodelog.NodeLogChecker;
import io.raftlog.verify.nodelog.NodeLogFiles;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Reads the logs of stopped nodes, and adds the errors that no injected fault explains to the history. The checker then
 * reports them as anomalies.
 *
 * <p>Confined to one thread.
 */
final class NodeLogs {
    /** The maximum number of log records per node in the history, so that a repeated message does not flood it. */
    static final int MAX_RECORDS = 200;

    private static final int MAX_LINES = 12;

    private final List<FaultPeriod> faults;
    private final HistoryRecorder recorder;

    NodeLogs(List<InjectedFault> faults, HistoryRecorder recorder) {
        // Convert nanoTime to the wall clock time that logs use. The conversion is safe, because no fault changes this
        // machine's clock.
        Instant now = Instant.now();
        long nanos = System.nanoTime();
        this.faults = faults.stream()
                // A kill of a mirror or of its source names no nodes, and explains nothing in their logs.
                .filter(fault -> !fault.nodes().isEmpty())
                .map(fault -> new FaultPeriod(
                        FaultKind.parse(fault.kind()),
                        fault.nodes(),
                        now.plus(Duration.ofNanos(fault.beganNanos() - nanos)),
                        now.plus(Duration.ofNanos(fault.recoveredNanos() - nanos))))
                .toList();
        this.recorder = recorder;
    }

    /**
     * Adds the unexplained log records to the history. Returns a problem description for each node that has more than
     * {@link #MAX_RECORDS} of them.
     */
    List<String> record(List<NodeReport> nodes) throws IOException {
        List<String> problems = new ArrayList<>();
        for (NodeReport node : nodes) {
            NodeLogChecker checker = new NodeLogChecker(node.id(), faults);
            var found = new Object() {
                long records;
            };
            NodeLogFiles.read(Objects.requireNonNull(node.logFile().getParent()), record -> {
                if (checker.isUnexplained(record) && ++found.records <= MAX_RECORDS) {
                    recordLines(node.id(), record);
                }
            });
            if (found.records > MAX_RECORDS) {
                problems.add("node " + node.id() + " logged " + found.records
                        + " unexplained records; the history has the first " + MAX_RECORDS);
            }
        }
        return problems;
    }

    private void recordLines(int node, LogRecord record) {
        recorder.nemesis(
                "log",
                EventPayload.json(Stream.concat(Stream.of(record.firstLine()), record.more().stream())
                        .limit(MAX_LINES)
                        .toList()),
                Details.of("node", "n" + node)
                        .with("file", record.file())
                        .with("line", record.line())
                        .with("level", record.level()));
    }
}
