package io.raftlog.tools.console.faults;

import io.raftlog.common.DaemonThreads;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.cluster.LocalCluster;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Does to the nodes of a local cluster what {@code raftlog local} does. Signals are sent at once. Starts run in the
 * background, one at a time, because they may take longer than a response may.
 *
 * <p>Thread-safe.
 */
public final class NodeFaults {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

    /** What can be done to one node. */
    public enum Action {
        KILL,
        PAUSE,
        RESUME,
        RESTART;

        /** Whether the action applies to a process in this state. */
        public boolean fits(LocalCluster.NodeState state) {
            return switch (this) {
                case KILL -> state != LocalCluster.NodeState.STOPPED;
                case PAUSE -> state == LocalCluster.NodeState.RUNNING;
                case RESUME -> state == LocalCluster.NodeState.PAUSED;
                case RESTART -> true;
            };
        }

        /** The text of the button. */
        public String label() {
            return name().charAt(0) + verb().substring(1);
        }

        /** The subcommand of {@code raftlog local}. */
        public String verb() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final LocalCluster cluster;
    private String lastStart = "";
    private CompletableFuture<Void> start = CompletableFuture.completedFuture(null);

    NodeFaults(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** Throws if a signal finds the node stopped, or if a restart finds another start in progress. */
    void apply(Action action, int node) {
        switch (action) {
            case KILL -> cluster.kill(node);
            case PAUSE -> cluster.pause(node);
            case RESUME -> cluster.resume(node);
            case RESTART -> start("node " + node, () -> cluster.restart(node, START_TIMEOUT, ready -> {}));
        }
    }

    /** Starts all stopped nodes together. A node that is started alone does not become ready without a majority. */
    void startAll() {
        start("the stopped nodes", cluster::start);
    }

    /** What is being started, such as {@code node 2}. */
    synchronized Optional<String> starting() {
        return start.isDone() ? Optional.empty() : Optional.of(lastStart);
    }

    /** Why the last start failed, if it did. */
    synchronized Optional<ErrorReport> startFailure() {
        return start.handle((done, failure) -> Optional.ofNullable(failure).map(ErrorReport::of))
                .getNow(Optional.empty());
    }

    private synchronized void start(String what, Runnable task) {
        if (!start.isDone()) {
            throw CommandFailure.of(
                    ErrorCode.CHANGE_IN_PROGRESS,
                    "the start of " + lastStart + " is in progress",
                    "wait for it, then try again");
        }
        lastStart = what;
        start = CompletableFuture.runAsync(task, work -> DaemonThreads.start("faults-start", work));
    }
}
