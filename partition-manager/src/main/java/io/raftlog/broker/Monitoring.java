package io.raftlog.broker;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.config.ListenerSecurity;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.listener.http.HttpListener;
import io.raftlog.broker.listener.http.HttpPage;
import io.raftlog.broker.listener.network.HeaderLogin;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.broker.login.Logins;
import io.raftlog.broker.metrics.BudgetMetrics;
import io.raftlog.broker.metrics.BudgetWatch;
import io.raftlog.broker.metrics.MetricsAccess;
import io.raftlog.broker.metrics.MetricsPage;
import io.raftlog.broker.metrics.NodeMetrics;
import io.raftlog.broker.metrics.SecurityMetrics;
import io.raftlog.broker.runtime.Resources;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.model.SecurityMode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The HTTP listener of a node, with its health checks and metrics. It starts first, because the rest of the node may
 * take a long time to start.
 *
 * <p>Thread-safe.
 */
record Monitoring(HttpListener listener, NodeMetrics metrics, NodeSecurity security) {
    private static final String READY = "/health/ready";
    private static final String CLUSTER = "/health/cluster";

    /** @return empty if no HTTP port is configured */
    static Optional<Monitoring> start(
            NodeConfig config,
            LatestMetadata images,
            NodeBudgets budgets,
            NodeSecurity security,
            ServerTls tls,
            Resources resources)
            throws NodeStartException {
        if (config.http().isEmpty()) {
            return Optional.empty();
        }
        ServerTls own = config.httpSecurity() == ListenerSecurity.PROXY ? tls.behindProxy() : tls;
        HttpListener listener = resources.add(Listeners.http(config.http().get(), budgets, own));
        listener.serve("/health/live", () -> completed(HttpPage.health(true, "live")));
        listener.serve(READY, () -> completed(HttpPage.health(false, "the node is starting")));
        listener.serve(CLUSTER, () -> completed(HttpPage.health(false, "the node is starting")));
        NodeMetrics metrics = resources.add(new NodeMetrics(config.clusterId(), config.nodeId(), images));
        BudgetMetrics.register(budgets, metrics);
        return Optional.of(new Monitoring(listener, metrics, security));
    }

    void serve(
            ServingGate gate,
            NodeReadiness readiness,
            Handlers handlers,
            Storage storage,
            BudgetWatch budgets,
            Logins logins,
            Authorizer authorizer) {
        SecurityMetrics.register(logins, metrics);
        listener.serve(READY, () -> completed(ready(readiness)));
        // A node's metrics matter most when it has lost its majority, and with it the news of users.
        listener.serveRestricted(
                "/metrics",
                new MetricsPage(metrics, handlers, gate, storage.space(), budgets)::render,
                new HeaderLogin("http", Optional.of(logins.acceptingOldCopy())),
                new MetricsAccess(authorizer, logins::mayBeRevoked));
    }

    void serveCluster(Supplier<CompletableFuture<Node.ClusterHealth>> check) {
        listener.serve(
                CLUSTER,
                () -> check.get()
                        .thenApply(health ->
                                new HttpPage(health.healthy() ? 200 : 503, "application/json", health.json())));
    }

    /** Anybody may ask, and a reason may name a topic, so a node that enforces security gives none. */
    private HttpPage ready(NodeReadiness readiness) {
        boolean secret = security.mode() == SecurityMode.ENFORCE;
        return readiness
                .whyNotInSync()
                .map(reason -> HttpPage.health(false, secret ? "not ready; see why: raftlog cluster health" : reason))
                .orElseGet(() -> HttpPage.health(true, "ready"));
    }

    private static CompletableFuture<HttpPage> completed(HttpPage page) {
        return CompletableFuture.completedFuture(page);
    }
}
