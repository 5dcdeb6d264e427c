package io.raftlog.junit.nodes;

import io.raftlog.tools.cluster.AnyPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import io.raftlog.tools.proxy.ProxiedNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Starts a cluster in a new temporary directory.
 *
 * @param network the network links between the nodes. This JVM proxies the links, so that a test can cut them
 * @param cleanup stops the nodes if this JVM ends before them
 */
record ClusterStart(LocalCluster cluster, ProxiedNetwork network, ClusterCleanup cleanup) {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);
    /** The memory that a node with a few topics needs. About half of it is heap. */
    static final long NODE_BYTES = 350L << 20;

    private static final Path MEMORY = Path.of("/proc/meminfo");

    /** Starts a cluster and waits until every node is ready. */
    static ClusterStart of(int nodes, boolean secure) {
        try {
            LocalCluster.Layout layout =
                    LocalCluster.Layout.DEFAULT.withNodes(nodes).withSecure(secure);
            requireMemory(nodes, availableBytes());
            return AnyPorts.start(firstPort -> inNewFolder(layout.withFirstPort(firstPort)));
        } catch (LocalClusterException e) {
            throw LocalTestNodes.failure("the cluster of " + nodes + " nodes does not start", e);
        } catch (IOException | IllegalArgumentException e) {
            throw new TestNodes.Failure("the cluster of " + nodes + " nodes does not start: " + e.getMessage(), e);
        }
    }

    private static ClusterStart inNewFolder(LocalCluster.Layout layout) throws IOException {
        LocalCluster cluster = LocalCluster.create(Files.createTempDirectory("raftlog-junit-"), layout);
        ClusterCleanup cleanup = ClusterCleanup.over(cluster.root());
        ClusterStart start =
                new ClusterStart(cluster, ProxiedNetwork.of(cluster, LocalCluster.HOST, layout.firstPort()), cleanup);
        try {
            cluster.start(START_TIMEOUT, ready -> {});
            return start;
        } catch (RuntimeException e) {
            start.undo();
            throw e;
        }
    }

    /** Stops the nodes and deletes their files. */
    void undo() {
        try (cleanup;
                network) {
            cluster.destroy();
        }
    }

    static void requireMemory(int nodes, OptionalLong availableBytes) {
        long needed = nodes * NODE_BYTES;
        if (availableBytes.isPresent() && availableBytes.getAsLong() < needed) {
            throw new TestNodes.Failure(
                    nodes + " nodes need about " + (needed >> 20) + " MiB of memory, and "
                            + (availableBytes.getAsLong() >> 20) + " MiB are available on this machine",
                    null);
        }
    }

    /** The available memory of this machine; empty on systems other than Linux. */
    private static OptionalLong availableBytes() {
        if (!Files.isReadable(MEMORY)) {
            return OptionalLong.empty();
        }
        try {
            return Files.readAllLines(MEMORY).stream()
                    .filter(line -> line.startsWith("MemAvailable:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
                    .findFirst();
        } catch (IOException e) {
            return OptionalLong.empty();
        }
    }
}
