package io.raftlog.tools.cluster;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Waits until nodes that were just started report that they are ready. If a process ends or is stuck, the exception
 * contains the node's error message and the end of its log.
 *
 * <p>A node reaches a milestone when it listens, first responds, opens a replica, or becomes ready. Before it listens,
 * it loads classes and recovers its logs, and only its CPU use shows progress. While it catches up with the metadata, a
 * change of its metadata version shows progress. The progress of any node restarts the timeout for all nodes, because
 * they wait for each other.
 *
 * <p>Confined to one thread.
 */
final class ReadinessWaiter {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);
    private static final long POLL_INTERVAL_MS = 50;
    private static final int LOG_LINES = 20;
    private static final int CHECKS_PER_TIMEOUT = 10;
    private static final int LISTENS = 1;
    private static final int RESPONDS = 2;

    private final ClusterDirectory directory;
    private final ClientConfig config;
    private final List<ClusterState.Member> pending;
    private final Set<Integer> removed = new TreeSet<>();
    private final long startNanos = System.nanoTime();
    /** The number of milestones that each node has reached, by node id. */
    private final Map<Integer, Integer> milestones = new HashMap<>();

    private final Map<Integer, Long> metadataVersions = new HashMap<>();

    /** @param config connects to the started nodes */
    ReadinessWaiter(ClusterDirectory directory, ClientConfig config, List<ClusterState.Member> started) {
        this.directory = directory;
        this.config = config.withClientId("raftlog-local").withRequestTimeout(REQUEST_TIMEOUT);
        this.pending = new ArrayList<>(started);
    }

    /**
     * Waits until all nodes are ready, or have exited because the cluster has removed them.
     *
     * @param timeout the maximum time without progress
     * @return the removed nodes, in ascending order
     * @throws LocalClusterException if one of the nodes does not become ready
     */
    List<Integer> await(Duration timeout, Consumer<LocalCluster.NodeReady> progress) {
        @Nullable RaftlogClient client = null;
        var stall = new ProgressTimeout(timeout);
        long nextCheckNanos = startNanos;
        try {
            while (!pending.isEmpty()) {
                client = client == null ? tryConnect() : client;
                if (client != null) {
                    pollAll(client, stall, progress);
                }
                failIfExited();
                if (!pending.isEmpty()) {
                    if (System.nanoTime() - nextCheckNanos >= 0) {
                        failIfStuck(stall, timeout);
                        nextCheckNanos = System.nanoTime() + timeout.toNanos() / CHECKS_PER_TIMEOUT;
                    }
                    NodeSignals.sleep(POLL_INTERVAL_MS);
                }
            }
            return List.copyOf(removed);
        } finally {
            if (client != null) {
                client.close();
            }
        }
    }

    private void pollAll(RaftlogClient client, ProgressTimeout stall, Consumer<LocalCluster.NodeReady> progress) {
        for (ClusterState.Member node : List.copyOf(pending)) {
            Optional<NodeStatus> status = fetchStatus(client, node);
            status.ifPresent(known -> {
                reached(node, RESPONDS + known.replicas().size());
                if (!Objects.equals(
                        metadataVersions.put(node.id(), known.metadataVersion()), known.metadataVersion())) {
                    stall.recordActivity(System.nanoTime());
                }
            });
            if (status.filter(NodeStatus::ready).isPresent()) {
                reached(node, milestonesOf(node) + 1);
                pending.remove(node);
                Duration after = Duration.ofNanos(System.nanoTime() - startNanos);
                boolean leads = status.get().metadataLeader().orElse(0) == node.id();
                progress.accept(
                        new LocalCluster.NodeReady(node.id(), status.get().pid(), node.address(), after, leads));
            }
        }
    }

    private @Nullable RaftlogClient tryConnect() {
        try {
            return RaftlogClient.connect(config);
        } catch (RaftlogException e) {
            // No node is listening yet.
            return null;
        }
    }

    private static Optional<NodeStatus> fetchStatus(RaftlogClient client, ClusterState.Member node) {
        try {
            return Optional.of(
                    client.admin().nodeStatus(node.address()).get(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        } catch (ExecutionException | CompletionException | TimeoutException | RaftlogException e) {
            // Ignore the failure, because the caller polls again until its timeout.
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LocalClusterException(ErrorCode.CLOSED, "interrupted while waiting for node " + node.id());
        }
    }

    private void failIfExited() {
        for (ClusterState.Member node : List.copyOf(pending)) {
            if (node.process().filter(ProcessIdentity::isAlive).isEmpty()) {
                String message = exitMessage(node);
                if (!message.startsWith(ErrorCode.NODE_REMOVED.label())) {
                    throw failure(ErrorCode.NOT_READY, node, "exited before it was ready: " + message);
                }
                pending.remove(node);
                removed.add(node.id());
            }
        }
    }

    private void failIfStuck(ProgressTimeout stall, Duration timeout) {
        Duration cpu = Duration.ZERO;
        for (ClusterState.Member node : pending) {
            if (milestonesOf(node) < LISTENS) {
                if (listens(node)) {
                    reached(node, LISTENS);
                } else {
                    cpu = cpu.plus(node.process().map(ProcessIdentity::cpuTime).orElse(Duration.ZERO));
                }
            }
        }
        long now = System.nanoTime();
        if (stall.hasExpired(
                milestones.values().stream().mapToLong(count -> count).sum(), cpu, now)) {
            // Report the node that is furthest behind, because the other nodes are waiting for it.
            throw failure(
                    ErrorCode.TIMED_OUT,
                    Collections.min(pending, Comparator.comparingInt(this::milestonesOf)),
                    "was not ready after " + Duration.ofNanos(now - startNanos).toSeconds()
                            + " s, and has made no progress for " + timeout.toSeconds() + " s");
        }
    }

    private int milestonesOf(ClusterState.Member node) {
        return milestones.getOrDefault(node.id(), 0);
    }

    private void reached(ClusterState.Member node, int milestone) {
        milestones.merge(node.id(), milestone, Math::max);
    }

    private static boolean listens(ClusterState.Member node) {
        try (Socket socket = new Socket()) {
            socket.connect(
                    new InetSocketAddress(node.address().host(), node.address().port()),
                    (int) REQUEST_TIMEOUT.toMillis());
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    /**
     * The node's error message, or else the first line that the JVM printed.
     */
    private String exitMessage(ClusterState.Member node) {
        List<String> printed = LogTail.of(directory.logs(node.id()).resolve("stdout.log"), LOG_LINES);
        return printed.stream()
                .filter(line -> line.startsWith("RL-") || line.startsWith("raftlog: "))
                .findFirst()
                .or(() -> printed.stream().filter(line -> !line.isBlank()).findFirst())
                .orElse("it printed nothing, so it may have been killed");
    }

    /** Creates an exception with the node's output, which contains its error messages, and the end of its log. */
    private LocalClusterException failure(ErrorCode code, ClusterState.Member node, String what) {
        List<String> printed = LogTail.of(directory.logs(node.id()).resolve("stdout.log"), LOG_LINES);
        List<String> log = LogTail.of(directory.logs(node.id()).resolve("node.log"), LOG_LINES);
        List<String> advice = new ArrayList<>(printed);
        if (!log.isEmpty()) {
            advice.add("last lines of " + directory.logs(node.id()).resolve("node.log") + ":");
            log.forEach(line -> advice.add("  " + line));
        }
        return new LocalClusterException(code, "node " + node.id() + " " + what, advice.toArray(String[]::new));
    }
}
