package io.raftlog.broker.metrics;

import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.listener.http.HttpPage;
import io.raftlog.broker.storage.DiskSpaceGuard;
import io.raftlog.model.MirrorLag;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Serves Prometheus scrapes.
 *
 * <p>Thread-safe.
 */
public final class MetricsPage {
    private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

    private final NodeMetrics metrics;
    private final Handlers handlers;
    private final GroupReports<GroupReport> groups;
    private final GroupReports<MirrorLag> mirrors;
    private final ServingGate gate;
    private final DiskSpaceGuard space;
    private final BudgetWatch budgets;
    private final Gauges gauges;
    private final GroupMeters groupMeters;

    public MetricsPage(
            NodeMetrics metrics, Handlers handlers, ServingGate gate, DiskSpaceGuard space, BudgetWatch budgets) {
        this.metrics = metrics;
        this.handlers = handlers;
        this.groups = new GroupReports<>(() -> GroupReport.all(handlers.groups()));
        this.mirrors = new GroupReports<>(
                () -> MirrorMeters.query(handlers.groups(), handlers.metadata().image(), System.currentTimeMillis()));
        this.gate = gate;
        this.space = space;
        this.budgets = budgets;
        this.gauges = new Gauges(metrics.registry());
        this.groupMeters = new GroupMeters(gauges, metrics.registry());
    }

    public CompletableFuture<HttpPage> render() {
        GetNodeStatusResponse status = handlers.nodeStatus().handle();
        boolean coordinates = status.getMetadataLeaderId() == status.getNodeId();
        CompletableFuture<List<GroupReport>> reports = groups.next(coordinates);
        CompletableFuture<List<MirrorLag>> lags = mirrors.next(coordinates);
        return CompletableFuture.allOf(reports, lags)
                .thenCombine(
                        handlers.metadata().describe(GetMetadataRequest.getDefaultInstance()),
                        (done, cluster) ->
                                new HttpPage(200, PROMETHEUS, text(status, reports.join(), lags.join(), cluster)));
    }

    private synchronized String text(
            GetNodeStatusResponse status,
            List<GroupReport> reports,
            List<MirrorLag> lags,
            GetMetadataResponse cluster) {
        StatusGauges.ofNode(gauges, status);
        if (gate.refusal().isEmpty()) {
            StatusGauges.ofCluster(gauges, status, cluster);
        }
        groupMeters.update(reports);
        MirrorMeters.update(gauges, lags);
        budgets.export(gauges);
        // MetricsAccess raises the value for the callers from whom it hides series.
        gauges.set(
                "raftlog.series.hidden",
                "Whether this scrape lacks series of topics or groups that its user may not describe",
                0);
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
