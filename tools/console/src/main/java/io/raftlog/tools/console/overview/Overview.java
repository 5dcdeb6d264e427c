package io.raftlog.tools.console.overview;

import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.MirrorLag;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import io.raftlog.tools.console.watch.GroupLags;
import io.raftlog.tools.console.web.Chart;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The view of {@code overview.jte}: whether the cluster is healthy, and what is going on in it.
 *
 * @param bytes the size of each topic on its leaders
 * @param mirrors the mirrored topics, the worst first
 * @param mirrorFailure why {@code mirrors} is unknown, if it is
 */
public record Overview(
        ClusterSnapshot cluster,
        HealthView health,
        Map<String, Long> bytes,
        GroupLags lags,
        List<MirrorLag> mirrors,
        Optional<ErrorReport> mirrorFailure) {
    public static final int MAX_ROWS = 6;

    public static Section section() {
        return Section.of("Overview", Route.get("/", Overview::show));
    }

    private static Response show(Request request) throws Exception {
        ClusterSnapshot cluster = request.watch().snapshot();
        Map<String, Long> bytes = cluster.leaders().entrySet().stream()
                .collect(Collectors.groupingBy(
                        leader -> leader.getKey().topic(),
                        Collectors.summingLong(leader -> leader.getValue().sizeBytes())));
        var view = new Overview(
                cluster,
                cluster.health(),
                bytes,
                request.watch().groupLags(),
                request.watch().mirrors(),
                request.watch().mirrorFailure());
        return Response.page("Overview", "overview.jte", view, "raftlog cluster health")
                .every(Duration.ofSeconds(1));
    }

    public static long leads(NodeStatus node) {
        return node.replicas().stream().filter(ReplicaStatus::leader).count();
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
        return points.isEmpty() ? "–" : Chart.abbreviate(points.getLast().value());
    }

    public Chart chart() {
        List<Chart.Point> points = cluster.rates().history().stream()
                .map(sample -> new Chart.Point(sample.time(), sample.recordsPerSecond()))
                .toList();
        return Chart.growing("records/s", points, List.of(), cluster.time());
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
