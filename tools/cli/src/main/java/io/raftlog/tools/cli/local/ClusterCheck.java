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
 * Answers {@code /health/cluster} of a node: as its client, and in the same words, {@code raftlog cluster health} would.
 *
 * <p>Thread-safe. Checks that are asked for at the same time, or within a second, share one.
 */
final class ClusterCheck {
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final long VALID_NANOS = Duration.ofSeconds(1).toNanos();

    private final ClientConfig config;
    /** Connecting blocks. */
    private final ExecutorService thread = Executors.newSingleThreadExecutor(DaemonThreads.named("raftlog-health"));
    /** Made when first asked; used by the thread alone. */
    private @Nullable RaftlogClient client;

    private @Nullable CompletableFuture<Node.ClusterHealth> last;
    private long lastNanos;

    ClusterCheck(NodeAddress node, String clusterId) {
        this.config = ClientConfig.of(List.of(node))
                .withClusterId(clusterId)
                .withClientId("health-check")
                .withRequestTimeout(PATIENCE);
    }

    synchronized CompletableFuture<Node.ClusterHealth> answer() {
        if (last == null || (last.isDone() && System.nanoTime() - lastNanos > VALID_NANOS)) {
            last = CompletableFuture.supplyAsync(this::look, thread)
                    .exceptionally(failure -> HealthView.unknown(
                            String.valueOf(Futures.cause(failure).getMessage())))
                    .thenApply(health -> new Node.ClusterHealth(health.healthy(), Json.indented(health) + "\n"));
            lastNanos = System.nanoTime();
        }
        return last;
    }

    private HealthView look() {
        if (client == null) {
            client = RaftlogClient.connect(config);
        }
        var cluster = client.admin().describeCluster();
        var topics = client.admin().listTopics();
        return HealthView.of(cluster.join(), topics.join());
    }
}
