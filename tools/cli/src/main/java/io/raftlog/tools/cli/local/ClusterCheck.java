package io.raftlog.tools.cli.local;

import io.raftlog.broker.Node;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Tls;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.model.SecurityMode;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.output.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /health/cluster}: queries the cluster as a client, and returns the JSON of {@code cluster health}.
 * Anybody may ask, so a cluster that enforces security answers without names.
 *
 * <p>Thread-safe. Concurrent requests share one query, and its result is cached for a second.
 */
final class ClusterCheck {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final long CACHE_TTL_NANOS = Duration.ofSeconds(1).toNanos();

    private final Node node;
    private final ClientConfig config;
    private final boolean listenerIsSecured;
    /** The check runs on a dedicated thread, because connecting to the cluster blocks. */
    private final ExecutorService executor = Executors.newSingleThreadExecutor(DaemonThreads.named("raftlog-health"));

    private @Nullable CompletableFuture<Node.ClusterHealth> last;
    private long lastNanos;

    ClusterCheck(Node node, NodeConfig settings) {
        this.node = node;
        this.listenerIsSecured = settings.addresses().clients().get(0).secured();
        this.config = ClientConfig.of(List.of(node.address()))
                .withClusterId(settings.clusterId())
                .withClientId("health-check")
                .withRequestTimeout(REQUEST_TIMEOUT);
    }

    synchronized CompletableFuture<Node.ClusterHealth> check() {
        if (last == null || (last.isDone() && System.nanoTime() - lastNanos > CACHE_TTL_NANOS)) {
            last = CompletableFuture.supplyAsync(this::query, executor)
                    .exceptionally(failure -> HealthView.unknown(
                            String.valueOf(Futures.cause(failure).getMessage())))
                    .thenApply(health -> node.securityMode() == SecurityMode.ENFORCE ? withoutNames(health) : health)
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
        try (RaftlogClient client = RaftlogClient.connect(withLogin())) {
            var cluster = client.admin().describeCluster();
            var topics = client.admin().listTopics();
            return HealthView.of(cluster.join(), topics.join())
                    .orUnknown(client.admin().security())
                    .join();
        }
    }

    /** In the mode {@code open}, other nodes may have no keys yet. */
    private ClientConfig withLogin() {
        if (node.securityMode() == SecurityMode.OPEN || !listenerIsSecured) {
            return config;
        }
        try {
            return node.adminLogin()
                    .map(admin -> config.withTls(Tls.trusting(admin.trusted()))
                            .withCredentials(Credentials.certificate(admin.key(), admin.chain())))
                    .orElse(config);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static HealthView withoutNames(HealthView health) {
        List<String> reasons = new ArrayList<>();
        if (health.nodes() == 0) {
            reasons.add("this node cannot query the cluster; see more: raftlog cluster health");
        } else if (!health.healthy()) {
            reasons.add(health.leaderless().size() + " partitions without a leader, "
                    + health.underReplicated().size() + " with a replica missing; see more: raftlog cluster health");
        }
        return new HealthView(
                health.healthy(),
                health.nodes(),
                health.nodesReady(),
                List.of(),
                List.of(),
                reasons,
                List.of(),
                List.of(),
                new TreeMap<>(),
                List.of());
    }
}
