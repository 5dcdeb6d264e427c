package io.raftlog.tools.cluster;

import io.raftlog.broker.halt.HaltNote;
import io.raftlog.broker.halt.HaltNotes;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.cluster.LocalCluster.NodeReady;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import io.raftlog.tools.cluster.LocalCluster.StopOutcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The processes of a local cluster's nodes. The caller holds the cluster's lock while it starts or stops any.
 *
 * <p>Thread-safe.
 */
record NodeProcesses(ClusterDirectory directory) {
    private static final NodeSignals SIGNALS = new NodeSignals(Duration.ofSeconds(30));
    /** Added to the highest port in use, for the suggested {@code --first-port}. */
    private static final int SUGGESTED_PORT_OFFSET = 100;

    /**
     * Starts these nodes and waits until all are ready. If that fails, those started here are stopped again.
     *
     * @param checkCancelled called before each start; throws to cancel the remaining starts
     */
    void start(List<Integer> ids, Duration timeout, Consumer<NodeReady> progress, Runnable checkCancelled) {
        requireFreePorts(ids.stream().map(directory::member).toList());
        List<ClusterState.Member> started = new ArrayList<>();
        try {
            for (int id : ids) {
                checkCancelled.run();
                NodeProcess.configure(directory, directory.state(), directory.member(id));
                ClusterState.Member node = directory
                        .member(id)
                        .withProcess(Optional.of(NodeProcess.start(directory, directory.member(id))));
                // Add the node to the list first, so that it is stopped even if the state file cannot be written.
                started.add(node);
                directory.write(directory.state().with(node));
            }
            new ReadinessWaiter(directory, directory.state().clusterId(), started).await(timeout, progress);
        } catch (RuntimeException e) {
            stop(started);
            throw e;
        }
    }

    /** Stops these nodes gracefully, at the same time. Kills those that do not stop in time. */
    List<StopOutcome> stop(List<ClusterState.Member> nodes) {
        return SIGNALS.stop(nodes.stream().map(ClusterState.Member::process).toList());
    }

    void killAll() {
        directory.state().nodes().stream()
                .flatMap(node -> node.process().stream())
                .filter(ProcessIdentity::isAlive)
                .forEach(SIGNALS::tryKill);
    }

    void kill(int id) {
        SIGNALS.kill(id, running(id));
    }

    void pause(int id) {
        SIGNALS.pause(id, running(id));
    }

    void resume(int id) {
        SIGNALS.resume(running(id));
    }

    private ProcessIdentity running(int id) {
        return directory
                .member(id)
                .process()
                .filter(ProcessIdentity::isAlive)
                .orElseThrow(() -> new LocalClusterException(
                        ErrorCode.NOT_FOUND,
                        "node " + id + " is not running",
                        "start it:  raftlog local restart " + id));
    }

    private static void requireFreePorts(List<ClusterState.Member> nodes) {
        List<Integer> taken = portsInUse(nodes);
        if (!taken.isEmpty()) {
            throw new LocalClusterException(
                    ErrorCode.ADDRESS_IN_USE,
                    "other processes have taken ports of the cluster: "
                            + taken.stream().map(String::valueOf).collect(Collectors.joining(", ")),
                    "end them, or start the cluster on other ports, with its data:",
                    "  raftlog local stop",
                    "  raftlog local start --first-port " + (Collections.max(taken) + SUGGESTED_PORT_OFFSET));
        }
    }

    /** The ports of these stopped nodes that other processes use. */
    static List<Integer> portsInUse(List<ClusterState.Member> nodes) {
        return nodes.stream()
                // No other process can take the ports of a node that has its own network namespace.
                .filter(node -> node.place().networkNamespace().isEmpty())
                .flatMap(node -> node.ports().boxed())
                .filter(port -> !FreePorts.isFree(port))
                .toList();
    }

    NodeReport report(ClusterState.Member node) {
        Optional<ProcessIdentity> process = node.process().filter(ProcessIdentity::isAlive);
        NodeState state = process.map(alive -> alive.isPaused() ? NodeState.PAUSED : NodeState.RUNNING)
                .orElse(NodeState.STOPPED);
        Path log = directory.logs(node.id()).resolve("node.log");
        return new NodeReport(
                node.id(),
                state,
                process.map(ProcessIdentity::pid),
                node.address(),
                node.raftAddress(),
                node.httpAddress(),
                directory.data(node.id()),
                log,
                halted(node, state));
    }

    private Optional<HaltNote> halted(ClusterState.Member node, NodeState state) {
        if (state != NodeState.STOPPED) {
            return Optional.empty();
        }
        // Only a note of the node's last process counts. Other notes explain why earlier processes stopped.
        return HaltNotes.in(directory.data(node.id())).stream()
                .filter(note ->
                        node.process().filter(last -> last.pid() == note.pid()).isPresent())
                .reduce((earlier, later) -> later);
    }
}
