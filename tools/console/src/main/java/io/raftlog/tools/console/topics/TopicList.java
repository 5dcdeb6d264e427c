package io.raftlog.tools.console.topics;

import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.console.groups.GroupRow;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import io.raftlog.tools.console.web.Sorting;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The view of {@code topics/list.jte}. The number of its calls does not depend on the number of topics or groups.
 *
 * @param filter a part of a topic's name; may be empty
 * @param lagsKnown whether the coordinator has reported the groups
 */
public record TopicList(
        String filter, Sorting<Row> sorting, Paging<Row> paging, boolean ratesKnown, boolean lagsKnown, Access access) {
    private static final Map<String, Comparator<Row>> ORDERS = Map.of(
            "name", Comparator.comparing(row -> row.topic().name()),
            "size", Comparator.comparingLong(row -> -row.bytes().orElse(-1)),
            "rate", Comparator.comparingDouble(row -> -row.rate()),
            "lag",
                    Comparator.comparingLong(row -> row.groups().isEmpty()
                            ? 1
                            : -row.groups().get(0).records().orElse(Long.MAX_VALUE)));

    /**
     * @param records empty unless every leader has reported, as is {@code bytes}
     * @param rate in records per second
     * @param groups the groups that read the topic, the largest lag first
     */
    public record Row(Topic topic, OptionalLong records, OptionalLong bytes, double rate, List<GroupRow> groups) {
        public int leaderless() {
            return (int) topic.partitions().stream()
                    .filter(partition -> partition.leader().isEmpty())
                    .count();
        }
    }

    public static Section section() {
        return Section.of(
                "Topics",
                Route.get("/topics", TopicList::show),
                Route.post("/topics", TopicChanges::create),
                Route.get("/topics/{topic}", TopicPage::show),
                Route.post("/topics/{topic}/alter", TopicChanges::alter),
                Route.post("/topics/{topic}/trim", TopicChanges::trim),
                Route.post("/topics/{topic}/delete", TopicChanges::delete));
    }

    private static Response show(Request request) throws Exception {
        Sorting<Row> sorting = Sorting.of(request, "name", ORDERS);
        String filter = request.param("q").strip();
        // The snapshot's topics may be too old to have the one that the user has just created.
        List<Topic> topics = request.await(request.admin().listTopics());
        ClusterSnapshot cluster = request.watch().snapshot();
        Map<TopicPartition, ReplicaStatus> leaders = cluster.leaders();
        Optional<List<GroupLagListing>> lags = request.watch().groupLags().groups();
        Map<String, List<GroupRow>> groups = GroupRow.byTopic(lags.orElse(List.of()));
        List<Row> rows = topics.stream()
                .filter(topic -> topic.name().toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT)))
                .map(topic -> row(
                        topic, leaders, cluster.rates().of(topic.name()), groups.getOrDefault(topic.name(), List.of())))
                .sorted(sorting.order())
                .toList();
        var view = new TopicList(
                filter,
                sorting,
                Paging.of(request, rows),
                cluster.rates().isKnown(),
                lags.isPresent(),
                request.access());
        return Response.page("Topics", "topics/list.jte", view, "raftlog topic list")
                .every(Duration.ofSeconds(2));
    }

    private static Row row(
            Topic topic, Map<TopicPartition, ReplicaStatus> leaders, double rate, List<GroupRow> groups) {
        var description = new TopicDescription(
                topic,
                topic.partitions().stream()
                        .map(partition -> new TopicDescription.Partition(
                                partition,
                                Optional.ofNullable(
                                        leaders.get(new TopicPartition(topic.name(), partition.partition()))),
                                Map.of()))
                        .toList(),
                Map.of());
        return new Row(
                topic,
                description.records(),
                description.sizeBytes(),
                rate,
                groups.stream().sorted(GroupRow.BY_RECORDS).toList());
    }
}
