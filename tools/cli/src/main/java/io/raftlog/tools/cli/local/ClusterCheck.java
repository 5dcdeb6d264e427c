package io.raftlog.tools.cli.local;

import io.raftlog.broker.Node;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.model.NodeAddress;
import io.raftlog.tools.cli.cluster.HealthView;
import io.raftlog.tools.cli.output.Json;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /health/cluster}: queries the cluster as a client, and returns the JSON of {@code cluster health}.
 *
 * <p>Thread-safe. Concurrent requests share one query, and its result is cached for a second.
 */
final class ClusterCheck {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final long CACHE_TTL_NANOS = Duration.ofSeconds(1).toNanos();

    private final ClientConfig config;
    /** The check runs on a dedicated thread, because connecting to the cluster blocks. */
    private final ExecutorService executor = Executors.newSingleThreadExecutor(DaemonThreads.named("raftlog-health"));

    private @Nullable CompletableFuture<Node.ClusterHealth> last;
    private long lastNanos;

    ClusterCheck(NodeAddress node, String clusterId) {
        this.config = ClientConfig.of(List.of(node))
                .withClusterId(clusterId)
                .withClientId("health-check")
                .withRequestTimeout(REQUEST_TIMEOUT);
    }

    synchronized CompletableFuture<Node.ClusterHealth> check() {
        if (last == null || (last.isDone() && System.nanoTime() - lastNanos > CACHE_TTL_NANOS)) {
            last = CompletableFuture.supplyAsync(this::query, executor)
                    .exceptionally(failure -> HealthView.unknown(
                            String.valueOf(Futures.cause(failure).getMessage())))
                    .thenApply(health -> new Node.ClusterHealth(health.healthy(), Json.indented(health) + "\n"));
            lastNanos = System.nanoTime();
        }
        return last;
    }

    /**
     * Queries with a new client each time, as {@code cluster health} does. A reused client would keep the old IP
     * address of a node that has moved, so its next call would fail.
     */
    private HealthView query() {
        try (RaftlogClient client = RaftlogClient.connect(config)) {
            var cluster = client.admin().describeCluster();
            var topics = client.admin().listTopics();
            return HealthView.of(cluster.join(), topics.join());
        }
    }
}
