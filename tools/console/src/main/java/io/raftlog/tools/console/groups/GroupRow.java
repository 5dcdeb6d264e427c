package io.raftlog.tools.console.groups;

import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.model.MirrorReport;
import io.raftlog.tools.console.web.Cells;
import io.raftlog.tools.console.web.Links;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * A group in a list, with its lag in all its topics or in one.
 *
 * <p>Immutable.
 *
 * @param records empty if unknown, as is {@code behind}
 */
public record GroupRow(GroupLagListing group, OptionalLong records, Optional<Duration> behind) {
    /** An unknown lag comes first, because it may be the largest. */
    public static final Comparator<GroupRow> BY_RECORDS = Comparator.comparingLong(
                    (GroupRow row) -> row.records().orElse(Long.MAX_VALUE))
            .reversed();

    public static final Comparator<GroupRow> BY_TIME = Comparator.comparingLong(
                    (GroupRow row) -> row.behind().map(Duration::toMillis).orElse(Long.MAX_VALUE))
            .reversed()
            .thenComparing(BY_RECORDS);

    /** Returns each group with its total lag. */
    public static Stream<GroupRow> totals(List<GroupLagListing> groups) {
        return groups.stream().map(group -> new GroupRow(group, group.records(), group.behind()));
    }

    /** Returns for each topic the groups that read it, with their lag in that topic. */
    public static Map<String, List<GroupRow>> byTopic(List<GroupLagListing> groups) {
        Map<String, List<GroupRow>> rows = new HashMap<>();
        for (GroupLagListing group : groups) {
            for (GroupLagListing.TopicLag lag : group.topics()) {
                rows.computeIfAbsent(lag.topic(), topic -> new ArrayList<>())
                        .add(new GroupRow(group, lag.records(), lag.behind()));
            }
        }
        return rows;
    }

    /** Whether the group has lag, or may have. The offsets of the mirror's own group are reports, and no positions. */
    public boolean lags() {
        return records.orElse(1) > 0 && !group.groupId().equals(MirrorReport.GROUP);
    }

    public String name() {
        return Cells.id(group.groupId());
    }

    public String link() {
        return Links.to("groups", group.groupId());
    }
}
