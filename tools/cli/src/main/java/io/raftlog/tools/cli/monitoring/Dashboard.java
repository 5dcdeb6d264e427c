package io.raftlog.tools.cli.monitoring;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The dashboard for Grafana, version 10 or later. */
final class Dashboard {
    private static final int COLUMNS = 3;
    private static final int WIDTH = 24 / COLUMNS;
    private static final int HEIGHT = 7;
    private static final Map<String, Object> SOURCE = fields("type", "prometheus", "uid", "${source}");

    /**
     * One graph of the Grafana dashboard.
     *
     * @param unit the unit of the values, as Grafana names it
     * @param expression the PromQL query; {@code $in} stands for the chosen cluster
     * @param legend the legend text, with labels in double braces
     */
    private record Panel(String title, String unit, String expression, String legend) {}

    private static final List<Panel> PANELS = List.of(
            new Panel("Nodes ready", "none", "sum(raftlog_node_ready{$in})", "ready"),
            new Panel(
                    "Partitions without a leader", "none", "max(raftlog_partitions_without_leader{$in})", "partitions"),
            new Panel(
                    "Under-replicated partitions",
                    "none",
                    "sum(raftlog_partitions_replica_missing{$in})",
                    "partitions"),
            new Panel("Produce rate, records", "wps", rate("topic", "raftlog_produce_records_total"), "{{topic}}"),
            new Panel("Produce rate, bytes", "Bps", rate("topic", "raftlog_produce_bytes_total"), "{{topic}}"),
            new Panel("Fetch rate, bytes", "Bps", rate("topic", "raftlog_fetch_bytes_total"), "{{topic}}"),
            new Panel("Produce latency, p99", "s", p99("raftlog_produce_seconds"), "node {{node}}"),
            new Panel("Fsync latency, p99", "s", p99("raftlog_fsync_seconds"), "node {{node}}"),
            new Panel("Produce bytes in flight", "bytes", "raftlog_in_flight_bytes{$in}", "node {{node}}"),
            new Panel(
                    "Consumer lag, seconds",
                    "s",
                    "max by (group, topic) (raftlog_group_lag_seconds{$in,group!=\"raftlog-mirror\"})",
                    "{{group}} {{topic}}"),
            new Panel(
                    "Consumer lag, records",
                    "short",
                    "max by (group, topic) (raftlog_group_lag_records{$in,group!=\"raftlog-mirror\"})",
                    "{{group}} {{topic}}"),
            new Panel(
                    "Rebalances",
                    "short",
                    increase("group, cause", "raftlog_group_rebalances_total"),
                    "{{group}} {{cause}}"),
            new Panel(
                    "Queues",
                    "short",
                    "max by (group, state) (sum by (node, group, state) (raftlog_queue_records{$in}))",
                    "{{group}} {{state}}"),
            new Panel("Mirror lag, seconds", "s", "max by (topic) (raftlog_mirror_lag_seconds{$in})", "{{topic}}"),
            new Panel("Requests by result", "reqps", rate("code", "raftlog_requests_total"), "{{code}}"),
            new Panel(
                    "Leader changes",
                    "short",
                    increase("node, cause", "raftlog_leader_changes_total"),
                    "node {{node}} {{cause}}"),
            new Panel(
                    "Time since last heartbeat",
                    "s",
                    "max by (peer) (raftlog_peer_silence_seconds{$in})",
                    "node {{peer}}"),
            new Panel("Replicas", "short", "sum by (node, role) (raftlog_replicas{$in})", "node {{node}} {{role}}"),
            new Panel(
                    "Topic size, all replicas", "bytes", "sum by (topic) (raftlog_topic_size_bytes{$in})", "{{topic}}"),
            new Panel("Logins", "short", increase("result", "raftlog_logins_total"), "{{result}}"),
            new Panel(
                    "Denied permissions",
                    "short",
                    increase("enforced", "raftlog_denials_total"),
                    "enforced: {{enforced}}"),
            new Panel("Security mode", "none", "sum by (mode) (raftlog_security_mode{$in})", "nodes in {{mode}}"),
            new Panel("Free disk space", "bytes", "raftlog_disk_free_bytes{$in}", "node {{node}}"),
            new Panel("CPU usage", "percentunit", "process_cpu_usage{$in}", "node {{node}}"),
            new Panel("Heap", "bytes", "sum by (node) (jvm_memory_used_bytes{area=\"heap\", $in})", "node {{node}}"),
            new Panel("Open files", "short", "process_files_open_files{$in}", "node {{node}}"));

    private Dashboard() {}

    private static String rate(String by, String counter) {
        return "sum by (" + by + ") (rate(" + counter + "{$in}[$__rate_interval]))";
    }

    private static String increase(String by, String counter) {
        return "sum by (" + by + ") (increase(" + counter + "{$in}[$__rate_interval]))";
    }

    private static String p99(String histogram) {
        return "histogram_quantile(0.99, sum by (node, le) (rate(" + histogram + "_bucket{$in}[$__rate_interval])))";
    }

    /** Returns the dashboard as a JSON model that Grafana can import. */
    static Map<String, Object> forGrafana() {
        List<Map<String, Object>> panels = new ArrayList<>();
        for (Panel panel : PANELS) {
            panels.add(toJson(panel, panels.size()));
        }
        Map<String, Object> sources = fields("name", "source", "type", "datasource", "query", "prometheus");
        Map<String, Object> clusters = fields(
                "name", "cluster",
                "type", "query",
                "datasource", SOURCE,
                "query", "label_values(raftlog_node_ready, cluster)",
                "refresh", 1);
        return fields(
                "title",
                "raftlog",
                "uid",
                "raftlog",
                "schemaVersion",
                39,
                "refresh",
                "15s",
                "time",
                fields("from", "now-1h", "to", "now"),
                "templating",
                fields("list", List.of(sources, clusters)),
                "panels",
                panels);
    }

    private static Map<String, Object> toJson(Panel panel, int index) {
        Map<String, Object> query = fields(
                "refId", "A",
                "expr", panel.expression().replace("$in", "cluster=\"$cluster\""),
                "legendFormat", panel.legend());
        return fields(
                "id", index + 1,
                "type", "timeseries",
                "title", panel.title(),
                "datasource", SOURCE,
                "gridPos", fields("h", HEIGHT, "w", WIDTH, "x", index % COLUMNS * WIDTH, "y", index / COLUMNS * HEIGHT),
                "fieldConfig", fields("defaults", fields("unit", panel.unit(), "min", 0)),
                "targets", List.of(query));
    }

    /** Builds an ordered map from alternating keys and values. */
    private static Map<String, Object> fields(Object... namesAndValues) {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return fields;
    }
}
