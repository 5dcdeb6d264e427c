package io.raftlog.tools.console.topics;

import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.topic.TopicDescriptionView;
import io.raftlog.tools.console.groups.GroupRow;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import io.raftlog.tools.console.watch.GroupLags;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Chart;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The view of {@code topics/topic.jte}.
 *
 * @param partitions those with a problem first
 * @param chart the records per second; empty if the user may not see the nodes' status
 */
public record TopicPage(
        TopicDescription description,
        TopicDescriptionView details,
        Paging<TopicDescriptionView.Partition> partitions,
        GroupLags lags,
        Optional<Chart> chart,
        Access access) {
    /**
     * @param isSet whether the topic has a value of its own
     * @param note the value with its unit, or that it has no effect; may be empty
     */
    public record Setting(String key, String value, boolean isSet, String note) {}

    static Response show(Request request) throws Exception {
        String name = request.path("topic");
        TopicDescription description = request.await(request.admin().describeTopic(name));
        TopicDescriptionView details = TopicDescriptionView.of(description);
        ClusterSnapshot cluster = request.watch().snapshot();
        var view = new TopicPage(
                description,
                details,
                Paging.of(
                        request,
                        details.partitions().stream()
                                .sorted(Comparator.comparing(
                                        partition -> partition.state().equals("ok")))
                                .toList()),
                request.watch().groupLags(),
                cluster.denied() ? Optional.empty() : Optional.of(chart(request, cluster, name)),
                request.access());
        return Response.page(
                        name,
                        "topics/topic.jte",
                        view,
                        ShellCommand.of("topic describe", name).toString())
                .under("Topics", "/topics")
                .every(Duration.ofSeconds(2));
    }

    private static Chart chart(Request request, ClusterSnapshot cluster, String name) {
        return cluster.rates().isKnown()
                ? Chart.ofPage(request, "records/s", cluster.rates().of(name), List.of())
                : Chart.growing("records/s", List.of(), List.of(), cluster.time());
    }

    public Topic topic() {
        return description.topic();
    }

    public String link(String page) {
        return Links.to("topics", topic().name(), page);
    }

    /** The groups that read the topic, the furthest behind first; empty if the coordinator has not reported them. */
    public Optional<List<GroupRow>> groups() {
        return lags.groups()
                .map(all -> GroupRow.byTopic(all)
                        .getOrDefault(description.topic().name(), List.of())
                        .stream()
                        .sorted(GroupRow.BY_TIME)
                        .toList());
    }

    /** The settings, ordered by key. */
    public List<Setting> settings() {
        Map<String, String> values = new TreeMap<>(topic().configs());
        values.putAll(topic().effectiveConfigs());
        return values.entrySet().stream()
                .map(entry -> new Setting(
                        entry.getKey(),
                        entry.getValue(),
                        topic().configs().containsKey(entry.getKey()),
                        topic().effectiveConfigs().containsKey(entry.getKey())
                                ? withUnit(entry.getKey(), entry.getValue())
                                : "without effect"))
                .toList();
    }

    /** Empty for zero, for a negative number and for a huge one, because those mean "none" or "no limit". */
    private static String withUnit(String key, String value) {
        if (!value.matches("[1-9][0-9]{0,14}")) {
            return "";
        }
        long number = Long.parseLong(value);
        return key.endsWith(".ms")
                ? Units.duration(Duration.ofMillis(number))
                : key.endsWith(".bytes") ? Units.bytes(number) : "";
    }
}
