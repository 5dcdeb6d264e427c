package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupState;
import io.raftlog.client.admin.InFlightRecord;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.Units;
import io.raftlog.tools.cli.output.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The output of {@code group describe}: who reads which partition, how far, and why the group is behind.
 *
 * @param lagRecords of all partitions; null if it is unknown for one of them
 * @param behindMs of the partition that is furthest behind; null if unknown
 * @param caughtUpInMs at the current pace; null if never or unknown
 * @param why the most important problem; empty if there is none
 */
record GroupView(
        String groupId,
        GroupState state,
        int epoch,
        String assignor,
        int coordinator,
        long heartbeatIntervalMs,
        long sessionTimeoutMs,
        @Nullable Long lagRecords,
        @Nullable Long behindMs,
        @Nullable Long caughtUpInMs,
        List<Partition> partitions,
        List<Member> members,
        String why) {
    /** A record that takes longer counts as slow. */
    private static final Duration SLOW = Duration.ofSeconds(10);

    /**
     * @param committed null if nothing is committed
     * @param first null if unknown, as are the next three
     * @param member the name of its reader; null if it has none
     * @param inHand the offset of the record being processed; null if none is
     * @param state {@code ok} or the problem
     */
    record Partition(
            String topic,
            int partition,
            @Nullable Long committed,
            @Nullable Long first,
            @Nullable Long end,
            @Nullable Long lag,
            @Nullable Long behindMs,
            @Nullable String member,
            @Nullable Long inHand,
            @Nullable Long inHandMs,
            String state) {}

    /**
     * @param quietMs the time since its last heartbeat; null if there was none since the coordinator moved
     * @param idleMs the time since its application last polled, committed, or finished a record
     * @param progressTimeoutMs after being idle for this long, it loses its partitions to others; null if never
     */
    record Member(
            String name,
            String memberId,
            @Nullable String instanceId,
            String clientId,
            String host,
            int epoch,
            List<String> topics,
            @Nullable String pattern,
            List<TopicPartition> assigned,
            List<TopicPartition> target,
            @Nullable Long quietMs,
            long idleMs,
            @Nullable Long progressTimeoutMs) {
        static Member of(GroupDescription.Member member) {
            return new Member(
                    Groups.name(member),
                    member.memberId(),
                    member.instanceId().orElse(null),
                    member.clientId(),
                    member.host(),
                    member.epoch(),
                    member.topics().stream().sorted().toList(),
                    member.pattern().orElse(null),
                    member.assigned(),
                    member.target(),
                    millis(member.quiet()),
                    member.idle().toMillis(),
                    millis(member.progressTimeout()));
        }
    }

    static GroupView of(GroupDescription group, GroupLag lag) {
        Map<String, String> names = new HashMap<>();
        Map<TopicPartition, String> targets = new HashMap<>();
        group.members().forEach(member -> {
            names.put(member.memberId(), Groups.name(member));
            member.target().forEach(partition -> targets.put(partition, Groups.name(member)));
        });
        List<Partition> partitions = lag.partitions().stream()
                .map(each -> partition(each, names, targets, group.state()))
                .toList();
        return new GroupView(
                group.groupId(),
                group.state(),
                group.epoch(),
                group.assignor(),
                group.coordinatorId(),
                group.heartbeatInterval().toMillis(),
                group.sessionTimeout().toMillis(),
                orNull(lag.records()),
                millis(lag.behind()),
                millis(lag.caughtUpIn()),
                partitions,
                group.members().stream().map(Member::of).toList(),
                why(group, lag, names));
    }

    private static Partition partition(
            GroupLag.Partition lag, Map<String, String> names, Map<TopicPartition, String> targets, GroupState state) {
        String member =
                lag.member().map(id -> names.getOrDefault(id, id.toString())).orElse(null);
        return new Partition(
                lag.partition().topic(),
                lag.partition().partition(),
                orNull(lag.committed()),
                orNull(lag.firstOffset()),
                orNull(lag.endOffset()),
                orNull(lag.records()),
                millis(lag.behind()),
                member,
                lag.inHand().map(InFlightRecord::offset).orElse(null),
                millis(lag.inHand().map(InFlightRecord::since)),
                state(lag, member, targets.get(lag.partition()), state));
    }

    private static String state(
            GroupLag.Partition lag, @Nullable String member, @Nullable String target, GroupState group) {
        if (!lag.problem().isEmpty()) {
            return lag.problem();
        }
        long deleted = lag.committed().isPresent()
                ? lag.firstOffset().orElse(0) - lag.committed().getAsLong()
                : 0;
        if (deleted > 0) {
            return Units.count(deleted) + " records deleted before they were read";
        }
        if (isSlow(lag)) {
            return "SLOW: " + inHand(lag.inHand().orElseThrow());
        }
        if (target != null && !target.equals(member)) {
            return (member == null ? "waits for " : "moves to ") + target;
        }
        if (member == null && group != GroupState.EMPTY) {
            return "no member reads it";
        }
        if (member == null && lag.committed().isEmpty() && lag.records().orElse(0) > 0) {
            return "nothing committed: all that is kept counts";
        }
        return "ok";
    }

    private static boolean isSlow(GroupLag.Partition lag) {
        return lag.inHand()
                .filter(record -> record.since().compareTo(SLOW) >= 0)
                .isPresent();
    }

    private static String inHand(InFlightRecord record) {
        return "record " + record.offset() + " in hand for " + Units.duration(record.since());
    }

    private static String why(GroupDescription group, GroupLag lag, Map<String, String> names) {
        if (group.members().isEmpty()) {
            return lag.records().orElse(1) > 0 ? "no member runs" : "";
        }
        Optional<String> hung = group.members().stream()
                .filter(member -> member.idle().compareTo(SLOW) >= 0)
                .max(Comparator.comparing(GroupDescription.Member::idle))
                .map(GroupView::hung);
        for (GroupDescription.Member member : group.members()) {
            Duration quiet = member.quiet().orElse(Duration.ZERO);
            if (quiet.compareTo(group.sessionTimeout().dividedBy(2)) > 0) {
                return Groups.name(member) + " was not heard of for " + Units.duration(quiet) + "; after "
                        + Units.duration(group.sessionTimeout()) + " its partitions go to others";
            }
        }
        Optional<GroupLag.Partition> slowest = lag.partitions().stream()
                .filter(GroupView::isSlow)
                .max((a, b) -> a.inHand()
                        .orElseThrow()
                        .since()
                        .compareTo(b.inHand().orElseThrow().since()));
        if (slowest.isPresent()) {
            InFlightRecord record = slowest.get().inHand().orElseThrow();
            String who = slowest.get()
                    .member()
                    .map(id -> names.getOrDefault(id, id.toString()))
                    .orElse("its reader");
            return hung.orElse(who + " is slow, and gets on") + ". See what it works on:  raftlog consume "
                    + record.partition().topic() + " -p " + record.partition().partition() + " --from "
                    + record.offset() + " -n 1";
        }
        if (hung.isPresent()) {
            return hung.get();
        }
        return group.members().stream()
                .filter(member -> !member.target().containsAll(member.assigned()))
                .findFirst()
                .map(member -> "others wait for " + Groups.name(member) + " to let go of "
                        + Units.plural(
                                (int) member.assigned().stream()
                                        .filter(each -> !member.target().contains(each))
                                        .count(),
                                "partition"))
                .orElse("");
    }

    private static String hung(GroupDescription.Member member) {
        return Groups.name(member) + " has made no progress for " + Units.duration(member.idle())
                + member.progressTimeout()
                        .map(timeout -> "; after " + Units.duration(timeout) + " its partitions go to other members")
                        .orElse("");
    }

    /** The table output. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add(groupId + "   " + state + "   " + Units.plural(members.size(), "member") + "   "
                + lag(lagRecords)
                + (behindMs == null || behindMs == 0 ? "" : " · " + duration(behindMs) + " behind")
                + (caughtUpInMs == null || caughtUpInMs == 0 ? "" : " · catches up in ~" + duration(caughtUpInMs)));
        if (!partitions.isEmpty()) {
            Table table = new Table("TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "BEHIND", "MEMBER", "STATE");
            for (Partition each : partitions) {
                table.row(
                        each.topic(),
                        each.partition(),
                        each.committed(),
                        each.end(),
                        orUnknown(each.lag()),
                        duration(each.behindMs()),
                        each.member(),
                        each.state());
            }
            lines.addAll(table.lines());
        }
        if (!why.isEmpty()) {
            lines.add("why: " + why);
        }
        return lines;
    }

    static String duration(@Nullable Long millis) {
        return millis == null ? "-" : millis == 0 ? "0" : Units.duration(Duration.ofMillis(millis));
    }

    static String lag(@Nullable Long records) {
        return records == null ? "lag unknown" : "lag " + Units.count(records) + " records";
    }

    static String orUnknown(@Nullable Long records) {
        return records == null ? "unknown" : records.toString();
    }

    private static @Nullable Long millis(Optional<Duration> duration) {
        return duration.map(Duration::toMillis).orElse(null);
    }

    static @Nullable Long orNull(OptionalLong offset) {
        return offset.isPresent() ? (Long) offset.getAsLong() : null;
    }
}
