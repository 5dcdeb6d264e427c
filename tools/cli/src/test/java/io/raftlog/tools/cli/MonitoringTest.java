package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Consumer;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.PartitionId;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Tests the HTTP endpoints and the Prometheus metrics of three nodes under load. Node 3 is configured to treat its disk
 * as full.
 */
@Slow("starts three nodes, and waits until Prometheus has seen them change")
class MonitoringTest {
    private static final int FIRST_PORT = TestPorts.nextCluster();
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final String CODE = "RL-4010";

    private static final Set<String> METRICS = Set.of(
            "node_ready",
            "build_info",
            "node_notices",
            "nodes",
            "metadata_leader",
            "partitions_without_leader",
            "partitions_replica_missing",
            "moves",
            "moves_paused",
            "replicas",
            "replicas_quarantined",
            "replicas_damaged",
            "scrub_age_seconds",
            "leader_changes_total",
            "peer_silence_seconds",
            "produce_bytes_total",
            "produce_records_total",
            "fetch_bytes_total",
            "produce_seconds_bucket",
            "fsync_seconds_bucket",
            "requests_total",
            "logins_total",
            "sessions",
            "denials_total",
            "security_mode",
            "certificates_expiring",
            "audit_lost_total",
            "in_flight_bytes",
            "budget_limit_bytes",
            "budget_used_bytes",
            "budget_waiting",
            "budget_pressure",
            "budget_limit_slots",
            "budget_used_slots",
            "budget_evictions_total",
            "budget_refusals_total",
            "disk_free_bytes",
            "disk_free_min_bytes",
            "topic_size_bytes",
            "remote_unavailable",
            "remote_downloaded_bytes_total",
            "mirror_lag_records",
            "mirror_lag_seconds",
            "mirror_stopped_partitions",
            "group_active",
            "group_lag_records",
            "group_lag_seconds",
            "group_oldest_offset",
            "series_hidden",
            "group_rebalances_total",
            "queue_records",
            "queue_deleted_records",
            "queue_retention_ratio",
            "queue_limited");

    @TempDir
    private static Path folder;

    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static LocalCluster cluster;
    private static RaftlogClient client;
    private static volatile boolean stopping;
    private static Thread load;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.create(folder.resolve("cluster"), LocalCluster.Layout.DEFAULT.withFirstPort(FIRST_PORT));
        cluster.configure(3, Map.of("disk.free.min.bytes", Long.toString(1L << 40)));
        cluster.start();
        client = RaftlogClient.connect(cluster.bootstrapServers());
        client.admin().createTopic(NewTopic.of("orders").withPartitions(6)).join();
        client.admin()
                .createTopic(NewTopic.of("copy").withPartitions(1).withConfig("mirror.source", "cluster/topic"))
                .join();
        UUID orders = client.admin().describeTopic("orders").join().topic().id();
        client.admin()
                .copies()
                .commitQueue("jobs", List.of(new Copies.CommittedOffset(new PartitionId(orders, 0), 0, "")))
                .join();
        load = DaemonThreads.start("load", MonitoringTest::writeAndRead);
    }

    @AfterAll
    static void destroy() throws InterruptedException {
        stopping = true;
        if (load != null) {
            load.join(DEADLINE.toMillis());
        }
        client.close();
        cluster.destroy();
    }

    private static void writeAndRead() {
        try (Producer<String, String> producer =
                        client.producer(Serdes.string(), Serdes.string()).build();
                Consumer<String, String> consumer = client.consumer(Serdes.string(), Serdes.string())
                        .group("ledger")
                        .topics("orders")
                        .build()) {
            for (int i = 0; !stopping; i++) {
                producer.send("orders", "key " + i, "value").join();
                consumer.poll(Duration.ofMillis(20));
            }
        }
    }

    @Test
    void allMetricsAreExportedWithoutPartitionLabels() {
        await().atMost(DEADLINE).untilAsserted(() -> {
            String all = cluster.nodes().stream()
                    .map(node -> get(node, "/metrics").body())
                    .collect(Collectors.joining());
            Set<String> exported = Pattern.compile("(?m)^raftlog_(\\w+)\\{")
                    .matcher(all)
                    .results()
                    .map(match -> match.group(1))
                    .collect(Collectors.toCollection(TreeSet::new));
            assertThat(exported).containsAll(METRICS);
            assertThat(all).doesNotContain("partition=");
        });
    }

    @Test
    void theHealthOfTheClusterIsWhatTheCommandPrints() {
        await().atMost(DEADLINE).untilAsserted(() -> {
            TestStdio run = TestStdio.create(folder, Map.of(), "");
            int exit = run.run("cluster", "health", "-o", "json", "-b", cluster.bootstrapServers());
            HttpResponse<String> response = get(cluster.node(1), "/health/cluster");

            assertThat(exit).isEqualTo(5);
            assertThat(response.statusCode()).isEqualTo(503);
            // Other processes change the free space between the two calls.
            String free = "has [0-9.]+ MiB left";
            assertThat(response.body().replaceAll(free, ""))
                    .isEqualTo(run.stdout().replaceAll(free, ""))
                    .contains("the disk of");
        });
    }

    @Test
    void aNodeIsReadyEvenIfTheClusterIsUnhealthy() {
        assertThat(get(cluster.node(3), "/health/live").statusCode()).isEqualTo(200);
        assertThat(get(cluster.node(3), "/health/ready").statusCode()).isEqualTo(200);
    }

    @Test
    void everyPanelAndAlertHasDataInPrometheus() throws Exception {
        try (Prometheus prometheus = Prometheus.scraping(folder.resolve("prometheus"), targets(), alerts())) {
            for (JsonNode panel :
                    new ObjectMapper().readTree(generated("dashboard")).get("panels")) {
                String expression = panel.at("/targets/0/expr")
                        .asString()
                        .replace("$cluster", cluster.clusterId())
                        .replace("$__rate_interval", "10s");
                prometheus.awaitNumber(expression);
            }
            for (JsonNode rule : new YAMLMapper().readTree(alerts()).at("/groups/0/rules")) {
                if (!rule.has("alert")) {
                    continue;
                }
                // A false PromQL comparison has an empty result. With "bool" it yields 0, provided that its metrics
                // exist.
                prometheus.awaitNumber(rule.get("expr").asString().replaceAll(" (==|<|>=|>) ", " $1 bool "));
            }
            prometheus.awaitNumber(
                    "ALERTS{alertname=\"RaftlogNodeNeedsAttention\", node=\"3\", code=\"" + CODE + "\"}");
        }
    }

    @LongRunning("evaluates hours of samples with promtool")
    @ParameterizedTest
    @ValueSource(strings = {"raftlog-alerts-test.yml", "raftlog-alerts-gaps-test.yml"})
    void anAlertFiresWhenItShould(String cases) throws IOException {
        Path promtool = Prometheus.programs().resolve("promtool");
        Files.writeString(folder.resolve("rules.yml"), alerts());
        try (InputStream resource = MonitoringTest.class.getResourceAsStream(cases)) {
            Files.write(folder.resolve(cases), resource.readAllBytes());
        }

        assertThat(Prometheus.run(
                        promtool.toString(),
                        "test",
                        "rules",
                        folder.resolve(cases).toString()))
                .contains("SUCCESS");
    }

    private static List<String> targets() {
        return cluster.nodes().stream()
                .map(node -> node.httpAddress().toString())
                .toList();
    }

    private static String alerts() {
        return generated("alerts");
    }

    private static String generated(String what) {
        TestStdio run = TestStdio.create();
        assertThat(run.run("generate", what)).isZero();
        return run.stdout();
    }

    private static HttpResponse<String> get(LocalCluster.NodeReport node, String path) {
        return Prometheus.get(HTTP, "http://" + node.httpAddress() + path);
    }
}
