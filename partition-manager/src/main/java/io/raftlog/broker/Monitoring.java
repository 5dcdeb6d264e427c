package io.raftlog.broker;

import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.listener.http.HttpAnswer;
import io.raftlog.broker.listener.http.HttpFront;
import io.raftlog.broker.metrics.MetricsPage;
import io.raftlog.broker.metrics.NodeMetrics;
import io.raftlog.broker.runtime.Resources;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.protocol.Refusal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The HTTP port of a node, with its health checks and metrics. It is there before the rest of the node, which may take
 * long to start.
 *
 * <p>Thread-safe.
 */
record Monitoring(HttpFront front, NodeMetrics metrics) {
    private static final String READY = "/health/ready";
    private static final String CLUSTER = "/health/cluster";

    /** @return empty if the configuration has no such port */
    static Optional<Monitoring> start(NodeConfig config, LatestMetadata images, Resources resources)
            throws NodeStartException {
        if (config.http().isEmpty()) {
            return Optional.empty();
        }
        HttpFront front = resources.add(Listeners.http(config.http().get()));
        front.serve("/health/live", () -> now(HttpAnswer.health(true, "live")));
        front.serve(READY, () -> now(HttpAnswer.health(false, "the node is starting")));
        front.serve(CLUSTER, () -> now(HttpAnswer.health(false, "the node is starting")));
        return Optional.of(
                new Monitoring(front, resources.add(new NodeMetrics(config.clusterId(), config.nodeId(), images))));
    }

    void serve(ServingGate gate, NodeReadiness readiness, Handlers handlers, Storage storage) {
        front.serve(READY, () -> now(ready(gate, readiness)));
        front.serve("/metrics", new MetricsPage(metrics, handlers, gate, storage.space())::answer);
    }

    void serveCluster(Supplier<CompletableFuture<Node.ClusterHealth>> check) {
        front.serve(
                CLUSTER,
                () -> check.get()
                        .thenApply(health ->
                                new HttpAnswer(health.healthy() ? 200 : 503, "application/json", health.json())));
    }

    private static HttpAnswer ready(ServingGate gate, NodeReadiness readiness) {
        return gate.refusal()
                .map(Refusal::message)
                .or(() -> readiness.now() ? Optional.empty() : Optional.of("not every replica of the node is open yet"))
                .map(reason -> HttpAnswer.health(false, reason))
                .orElseGet(() -> HttpAnswer.health(true, "ready"));
    }

    private static CompletableFuture<HttpAnswer> now(HttpAnswer answer) {
        return CompletableFuture.completedFuture(answer);
    }
}
