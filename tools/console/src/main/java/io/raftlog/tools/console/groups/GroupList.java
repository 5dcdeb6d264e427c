package io.raftlog.tools.console.groups;

import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.tools.console.watch.GroupLags;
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
import java.util.stream.Stream;

/**
 * The view of {@code groups/list.jte}. It takes one call at most, however many groups there are.
 *
 * @param filter a part of a group's id or of one of its topics; may be empty
 * @param topic if not empty, the list has only the groups that read this topic, with their lag in it
 * @param matches the rows of all pages
 * @param age the age of a cached list; zero for a current one
 */
public record GroupList(
        String filter,
        String topic,
        Sorting<GroupRow> sorting,
        List<GroupRow> matches,
        Paging<GroupRow> paging,
        Duration age) {
    private static final Map<String, Comparator<GroupRow>> ORDERS = Map.of(
            "name", Comparator.comparing(row -> row.group().groupId()),
            "lag", GroupRow.BY_RECORDS,
            "time", GroupRow.BY_TIME);

    public static Section section() {
        return Section.of(
                "Groups",
                Route.get("/groups", GroupList::show),
                Route.get("/groups/{group}", GroupPage::show),
                Route.post("/groups/{group}/reset", GroupChanges::reset),
                Route.post("/groups/{group}/undo", GroupChanges::undo),
                Route.post("/groups/{group}/delete", GroupChanges::delete));
    }

    private static Response show(Request request) throws Exception {
        Sorting<GroupRow> sorting = Sorting.of(request, "time", ORDERS);
        String filter = request.param("q").strip();
        String topic = request.param("topic");
        GroupLags lags = request.await(request.watch().listGroupLags());
        List<GroupLagListing> all = lags.groups().orElseThrow();
        List<GroupRow> matches = (topic.isEmpty()
                        ? GroupRow.totals(all)
                        : GroupRow.byTopic(all).getOrDefault(topic, List.of()).stream())
                .filter(row -> matches(row.group(), filter.toLowerCase(Locale.ROOT)))
                .sorted(sorting.order())
                .toList();
        var view = new GroupList(filter, topic, sorting, matches, Paging.of(request, matches), lags.age());
        return Response.page("Groups", "groups/list.jte", view, "raftlog group lag")
                .every(Duration.ofSeconds(2));
    }

    private static boolean matches(GroupLagListing group, String lowerCase) {
        return Stream.concat(Stream.of(group.groupId()), group.topics().stream().map(GroupLagListing.TopicLag::topic))
                .anyMatch(name -> name.toLowerCase(Locale.ROOT).contains(lowerCase));
    }

    public long running() {
        return matches.stream().filter(row -> row.group().members() > 0).count();
    }

    public long lagging() {
        return matches.stream().filter(GroupRow::lags).count();
    }

    /** The largest time lag that is known. */
    public Optional<Duration> furthestBehind() {
        return matches.stream().flatMap(row -> row.behind().stream()).max(Comparator.naturalOrder());
    }
}
