package io.raftlog.tools.console.groups;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupRebalance;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.group.GroupView;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Cells;
import io.raftlog.tools.console.web.Chart;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The view of {@code groups/group.jte}.
 *
 * @param rebalances newest first
 * @param chart the lag in records; empty while it is unknown
 * @param members the first members, if the group has very many
 */
public record GroupPage(
        GroupView group,
        GroupLag lag,
        Paging<GroupView.Partition> partitions,
        List<GroupView.Member> members,
        List<GroupRebalance> rebalances,
        Optional<Chart> chart,
        Access access) {
    private static final int MAX_MEMBERS = 50;
    private static final int MAX_REBALANCES = 20;
    private static final int MAX_MARKS = 3;

    static Response show(Request request) throws Exception {
        String id = request.path("group");
        Admin admin = request.admin();
        CompletableFuture<GroupDescription> description = admin.describeGroup(id);
        CompletableFuture<List<GroupRebalance>> history = admin.groupHistory(id, MAX_REBALANCES);
        GroupLag lag = request.await(admin.groupLag(id));
        GroupView group = GroupView.of(request.await(description), lag);
        List<GroupRebalance> rebalances = request.await(history);
        // Only a page of partitions is shown, so the ones with lag must come first.
        List<GroupView.Partition> partitions = group.partitions().size() <= Paging.PAGE_SIZE
                ? group.partitions()
                : group.partitions().stream()
                        .sorted(Comparator.comparingLong(each -> -each.lag().orElse(Long.MAX_VALUE)))
                        .toList();
        var view = new GroupPage(
                group,
                lag,
                Paging.of(request, partitions),
                group.members().stream().limit(MAX_MEMBERS).toList(),
                rebalances,
                lag.records().stream()
                        .mapToObj(records -> chart(request, records, rebalances))
                        .findFirst(),
                request.access());
        return Response.page(
                        Cells.id(id),
                        "groups/group.jte",
                        view,
                        ShellCommand.of("group describe", id).toString())
                .under("Groups", "/groups")
                .every(Duration.ofSeconds(2));
    }

    private static Chart chart(Request request, long records, List<GroupRebalance> rebalances) {
        return Chart.ofPage(
                request,
                "records",
                (double) records,
                rebalances.stream()
                        .limit(MAX_MARKS)
                        .map(rebalance -> new Chart.Mark(rebalance.at(), Cells.label(rebalance.cause())))
                        .toList());
    }

    public String command(String name) {
        return ShellCommand.of(name, group.groupId()).toString();
    }

    public String link(String change) {
        return Links.to("groups", group.groupId(), change);
    }

    /** The link to a record; empty if this console shows no records. */
    public String recordLink(String topic, int partition, long offset) {
        return access.includes(Access.RECORDS) ? Links.to("topics", topic, "records", partition, offset) : "";
    }

    /** Whether the coordinator has removed a member. */
    public static boolean isFailure(GroupRebalance.Cause cause) {
        return switch (cause) {
            case MEMBER_EXPIRED, MEMBER_TOO_SLOW_TO_REVOKE, MEMBER_WITHOUT_PROGRESS -> true;
            case MEMBER_JOINED, MEMBER_LEFT, MEMBER_REPLACED, SUBSCRIPTION_CHANGED, TOPICS_CHANGED, UNKNOWN -> false;
        };
    }

    public List<String> topics() {
        return group.partitions().stream()
                .map(GroupView.Partition::topic)
                .distinct()
                .toList();
    }
}
