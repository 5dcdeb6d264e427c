package io.raftlog.broker.runtime;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Creates the periodic tasks of a node, and reports those that keep failing. Without that report, a node whose
 * retention or placement has stopped would look healthy.
 *
 * <p>Thread-safe.
 */
public final class PeriodicTasks {
    private final int nodeId;
    private final List<PeriodicTask> tasks = new CopyOnWriteArrayList<>();

    public PeriodicTasks(int nodeId) {
        this.nodeId = nodeId;
    }

    /** Returns a task that first runs when it is woken. The caller must close it. */
    public PeriodicTask create(String name, PeriodicTask.Task task) {
        var periodic = new PeriodicTask(name, task);
        tasks.add(periodic);
        return periodic;
    }

    /** Returns a notice for each task whose last two runs have failed. */
    public List<StatusNotice> notices() {
        return tasks.stream()
                .flatMap(task -> task.recurringFailure().stream()
                        .map(failure -> new StatusNotice(
                                ErrorCode.INTERNAL,
                                task.name(),
                                "the task " + task.name() + " of node " + nodeId + " keeps failing: " + failure,
                                "the node keeps retrying, and its log has the stack trace; for a report: raftlog debug bundle",
                                Severity.PROBLEM)))
                .toList();
    }
}
