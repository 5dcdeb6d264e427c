package io.raftlog.tools.console.overview;

import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.tools.cli.cluster.HealthView;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import io.raftlog.tools.console.watch.Rates;
import io.raftlog.tools.console.web.Chart;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The view of {@code overview.jte}: whether the cluster is healthy, and what is going on in it.
 *
 * @param bytes the size of each topic on its leaders
 */
public record Overview(ClusterSnapshot cluster, HealthView health, Map<String, Long> bytes) {
    private static final int MAX_ROWS = 6;

    public static Section section() {
        return Section.of("Overview", Route.get("/", Overview::show));
    }

    private static Response show(Request request) throws Exception {
        ClusterSnapshot cluster = request.watch().snapshot();
        Map<String, Long> bytes = cluster.nodes().stream()
                .flatMap(node -> leaders(node.node().status().stream()))
                .filter(replica -> replica.topicPartition().isPresent())
                .collect(Collectors.groupingBy(
                        replica -> replica.topicPartition().orElseThrow().topic(),
                        Collectors.summingLong(ReplicaStatus::sizeBytes)));
        var view = new Overview(cluster, cluster.health(), bytes);
        return Response.page("Overview", "overview.jte", view, Links.command("cluster", "health"))
                .every(Duration.ofSeconds(1));
    }

    private static Stream<ReplicaStatus> leaders(Stream<NodeStatus> nodes) {
        return nodes.flatMap(status -> status.replicas().stream()).filter(ReplicaStatus::leader);
    }

    public static long leads(NodeStatus node) {
        return leaders(Stream.of(node)).count();
    }

    public long partitions() {
        return cluster.topics().stream()
                .mapToLong(topic -> topic.partitions().size())
                .sum();
    }

    public long totalBytes() {
        return bytes.values().stream().mapToLong(size -> size).sum();
    }

    public long bytesOf(Topic topic) {
        return bytes.getOrDefault(topic.name(), 0L);
    }

    /** The current records per second; a dash until there are two samples. */
    public String rate() {
        List<Chart.Point> points = chart().points();
        return points.isEmpty()
                ? "–"
                : Chart.abbreviate(points.get(points.size() - 1).value());
    }

    /** The window grows with the history, so that the first seconds are not a speck. */
    public Chart chart() {
        List<Rates.Sample> history = cluster.rates().history();
        Duration span = history.isEmpty()
                ? Duration.ZERO
                : Duration.between(history.get(0).time(), cluster.time());
        return new Chart(
                "records/s",
                history.stream()
                        .map(sample -> new Chart.Point(sample.time(), sample.recordsPerSecond()))
                        .toList(),
                List.of(),
                cluster.time(),
                Stream.of(1, 2, 4)
                        .map(Duration::ofMinutes)
                        .filter(window -> window.compareTo(span) >= 0)
                        .findFirst()
                        .orElse(Rates.HISTORY));
    }

    public List<Topic> busiestTopics() {
        return cluster.topics().stream()
                .sorted(Comparator.<Topic>comparingDouble(
                                topic -> cluster.rates().of(topic.name()))
                        .thenComparingLong(this::bytesOf)
                        .reversed())
                .limit(MAX_ROWS)
                .toList();
    }
}
