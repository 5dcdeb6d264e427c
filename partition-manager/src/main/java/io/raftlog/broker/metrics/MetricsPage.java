package io.raftlog.broker.metrics;

import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.listener.http.HttpPage;
import io.raftlog.broker.storage.DiskSpaceGuard;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Serves Prometheus scrapes.
 *
 * <p>Consumer group lag requires a query to all partition leaders. If the query is slow, the scrape uses the result of
 * the previous query.
 *
 * <p>Thread-safe.
 */
public final class MetricsPage {
    private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";
    private static final Duration QUERY_TIMEOUT = Duration.ofMillis(50);
    /** Group reports that are older than this are not shown. */
    private static final long VALID_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Query(long atNanos, CompletableFuture<List<GroupReport>> reports) {}

    private final NodeMetrics metrics;
    private final Handlers handlers;
    private final GroupHandler groups;
    private final ServingGate gate;
    private final DiskSpaceGuard space;
    private final BudgetWatch budgets;
    private final Gauges gauges;
    private final GroupMeters groupMeters;
    private Query lastCompleted = new Query(System.nanoTime(), CompletableFuture.completedFuture(List.of()));
    private Query currentQuery = lastCompleted;

    public MetricsPage(
            NodeMetrics metrics, Handlers handlers, ServingGate gate, DiskSpaceGuard space, BudgetWatch budgets) {
        this.metrics = metrics;
        this.handlers = handlers;
        this.groups = handlers.groups();
        this.gate = gate;
        this.space = space;
        this.budgets = budgets;
        this.gauges = new Gauges(metrics.registry());
        this.groupMeters = new GroupMeters(gauges, metrics.registry());
    }

    public CompletableFuture<HttpPage> render() {
        GetNodeStatusResponse status = handlers.nodeStatus().handle();
        return groups(status)
                .thenCombine(
                        handlers.metadata().describe(GetMetadataRequest.getDefaultInstance()),
                        (reports, cluster) -> new HttpPage(200, PROMETHEUS, text(status, reports, cluster)));
    }

    private synchronized CompletableFuture<List<GroupReport>> groups(GetNodeStatusResponse status) {
        if (status.getMetadataLeaderId() != status.getNodeId()) {
            // Another node is the group coordinator and reports the group metrics.
            return CompletableFuture.completedFuture(List.of());
        }
        if (currentQuery.reports().isDone()) {
            lastCompleted = currentQuery;
            currentQuery = new Query(System.nanoTime(), GroupReport.all(groups).exceptionally(failure -> List.of()));
        }
        boolean valid = System.nanoTime() - lastCompleted.atNanos() < VALID_NANOS;
        return currentQuery
                .reports()
                .copy()
                .completeOnTimeout(
                        valid ? lastCompleted.reports().join() : List.of(),
                        QUERY_TIMEOUT.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    private synchronized String text(
            GetNodeStatusResponse status, List<GroupReport> reports, GetMetadataResponse cluster) {
        StatusGauges.ofNode(gauges, status);
        if (gate.refusal().isEmpty()) {
            StatusGauges.ofCluster(gauges, status, cluster);
        }
        groupMeters.update(reports);
        budgets.export(gauges);
        gauges.set(
                "raftlog.in.flight.bytes",
                "Bytes of produce requests in flight",
                handlers.produce().inFlightBytes());
        gauges.set("raftlog.disk.free.bytes", "Free space on the disk of data.dir", space.free());
        gauges.set(
                "raftlog.disk.free.min.bytes", "Free disk space below which new records are refused", space.needed());
        return metrics.text();
    }
}
