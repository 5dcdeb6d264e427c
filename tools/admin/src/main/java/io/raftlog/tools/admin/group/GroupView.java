package io.raftlog.tools.admin.group;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupState;
import io.raftlog.client.admin.InFlightRecord;
import io.raftlog.client.admin.QueueCounts;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The output of {@code group describe}: the assignment, the lag of each partition, and the likely cause of the lag.
 *
 * @param lagRecords the total lag of all partitions; empty if the lag of any partition is unknown
 * @param behindMs the time lag of the partition that is furthest behind; empty if unknown
 * @param caughtUpInMs the time that the group needs to catch up at its current pace; empty if it never will, or if that
 *     is unknown
 * @param queue present if the group is a queue
 */
public record GroupView(
        String groupId,
        GroupState state,
        int epoch,
        String assignor,
        int coordinator,
        long heartbeatIntervalMs,
        long sessionTimeoutMs,
        OptionalLong lagRecords,
        Optional<Long> behindMs,
        Optional<Long> caughtUpInMs,
        List<Partition> partitions,
        List<Member> members,
        Diagnosis why,
        Optional<QueueCounts> queue) {
    /** A record whose processing takes longer than this counts as slow. */
    private static final Duration SLOW_THRESHOLD = Duration.ofSeconds(10);

    /** The threshold of the alert RaftlogQueueNearsRetention. */
    private static final int RETENTION_WARNING_PERCENT = 75;

    /**
     * The state of one partition.
     *
     * @param committed the committed offset; empty if there is none
     * @param first the log start offset; empty if unknown, as are {@code end}, {@code lag} and {@code behindMs}
     * @param member the name of the member that reads the partition; null if there is none
     * @param inFlightOffset the offset of the record being processed; empty if none is
     * @param state {@code ok}, or a description of the partition's problem
     */
    public record Partition(
            String topic,
            int partition,
            OptionalLong committed,
            OptionalLong first,
            OptionalLong end,
            OptionalLong lag,
            Optional<Long> behindMs,
            @Nullable String member,
            Optional<Long> inFlightOffset,
            Optional<Long> inFlightMs,
            String state,
            Optional<QueueCounts> queue) {
        /** One of a queue's counts, as a table shows it. */
        public String count(ToLongFunction<QueueCounts> which) {
            return queue.map(counts -> Units.count(which.applyAsLong(counts))).orElse("unknown");
        }
    }

    /** A member's description, with the display name that tables use for it. */
    public record Member(String name, @JsonUnwrapped GroupDescription.Member member) {
        public static Member of(GroupDescription.Member member) {
            return new Member(Groups.name(member), member);
        }
    }

    /**
     * The most important problem of a group.
     *
     * @param problem empty if there is none
     * @param slowRecord the record that a member is stuck on, if that is the problem
     */
    public record Diagnosis(String problem, Optional<InFlightRecord> slowRecord) {
        Diagnosis(String problem) {
            this(problem, Optional.empty());
        }

        @JsonValue
        String text() {
            return problem
                    + slowRecord
                            .map(record -> ". See what it works on:  "
                                    + ShellCommand.of(
                                                    "consume",
                                                    record.partition().topic())
                                            .with("-p", record.partition().partition())
                                            .with("--from", record.offset())
                                            .with("-n", 1))
                            .orElse("");
        }
    }

    public static GroupView of(GroupDescription group, GroupLag lag) {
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
                lag.records(),
                millis(lag.behind()),
                millis(lag.caughtUpIn()),
                partitions,
                group.members().stream().map(Member::of).toList(),
                lag.queue().isPresent() ? whyQueue(group, lag.queue().get()) : why(group, lag, names),
                lag.queue());
    }

    private static Partition partition(
            GroupLag.Partition lag, Map<String, String> names, Map<TopicPartition, String> targets, GroupState state) {
        String member = lag.member().map(id -> names.getOrDefault(id, id)).orElse(null);
        return new Partition(
                lag.partition().topic(),
                lag.partition().partition(),
                lag.committed(),
                lag.firstOffset(),
                lag.endOffset(),
                lag.records(),
                millis(lag.behind()),
                member,
                lag.inFlight().map(InFlightRecord::offset),
                millis(lag.inFlight().map(InFlightRecord::since)),
                state(lag, member, targets.get(lag.partition()), state),
                lag.queue());
    }

    private static String state(
            GroupLag.Partition lag, @Nullable String member, @Nullable String target, GroupState group) {
        if (!lag.problem().isEmpty()) {
            return lag.problem();
        }
        if (lag.queue().isPresent()) {
            return queueState(lag.queue().get());
        }
        long deleted = lag.committed().isPresent()
                ? lag.firstOffset().orElse(0) - lag.committed().getAsLong()
                : 0;
        if (deleted > 0) {
            return Units.count(deleted) + " records deleted before they were read";
        }
        if (isSlow(lag)) {
            return "SLOW: " + describe(lag.inFlight().orElseThrow());
        }
        if (target != null && !target.equals(member)) {
            return (member == null ? "waits for " : "moves to ") + target;
        }
        if (member == null && group != GroupState.EMPTY) {
            return "no member reads it";
        }
        if (member == null && lag.committed().isEmpty() && lag.records().orElse(0) > 0) {
            return "nothing committed: lag counts from the log start";
        }
        return "ok";
    }

    private static String queueState(QueueCounts counts) {
        List<String> problems = new ArrayList<>();
        switch (counts.limit()) {
            case RECORD_LOCKS -> problems.add("at the limit of records in flight");
            case HEAP -> problems.add("at the limit of the heap");
            case NONE -> {}
        }
        if (counts.retentionPercent() >= RETENTION_WARNING_PERCENT) {
            problems.add(counts.retentionPercent() + " % of retention used");
        }
        if (counts.deleted() > 0) {
            problems.add(Units.count(counts.deleted()) + " records deleted before they were finished");
        }
        return problems.isEmpty() ? "ok" : String.join("; ", problems);
    }

    private static boolean isSlow(GroupLag.Partition lag) {
        return lag.inFlight()
                .filter(record -> record.since().compareTo(SLOW_THRESHOLD) >= 0)
                .isPresent();
    }

    private static String describe(InFlightRecord record) {
        return "record " + record.offset() + " in progress for " + Units.duration(record.since());
    }

    private static Diagnosis whyQueue(GroupDescription group, QueueCounts counts) {
        if (group.members().isEmpty() && counts.waiting() > 0) {
            return new Diagnosis("no worker is running");
        }
        if (counts.retentionPercent() >= RETENTION_WARNING_PERCENT) {
            return new Diagnosis("retention will delete unfinished or dead records. Finish or retry them, or raise the"
                    + " topic's retention.ms and retention.bytes");
        }
        return new Diagnosis(
                switch (counts.limit()) {
                    case RECORD_LOCKS ->
                        "workers hold as many records as a partition allows. Raise it:  "
                                + ShellCommand.of("group config", group.groupId())
                                        .with("--set", "share.partition.max.record.locks=4000");
                    case HEAP ->
                        "failed records and producers have used up their share of the heap, so new records wait. Retry the dead"
                                + " records, or raise the heap of every node";
                    case NONE -> "";
                });
    }

    private static Diagnosis why(GroupDescription group, GroupLag lag, Map<String, String> names) {
        if (group.members().isEmpty()) {
            return new Diagnosis(lag.records().orElse(1) > 0 ? "no member is running" : "");
        }
        Optional<String> stalled = group.members().stream()
                .filter(member -> member.idle().compareTo(SLOW_THRESHOLD) >= 0)
                .max(Comparator.comparing(GroupDescription.Member::idle))
                .map(GroupView::stalled);
        for (GroupDescription.Member member : group.members()) {
            Duration heartbeatAge = member.heartbeatAge().orElse(Duration.ZERO);
            if (heartbeatAge.compareTo(group.sessionTimeout().dividedBy(2)) > 0) {
                return new Diagnosis(Groups.name(member) + " has sent no heartbeat for " + Units.duration(heartbeatAge)
                        + "; after " + Units.duration(group.sessionTimeout()) + " its partitions go to others");
            }
        }
        Optional<GroupLag.Partition> slowest = lag.partitions().stream()
                .filter(GroupView::isSlow)
                .max(Comparator.comparing(each -> each.inFlight().orElseThrow().since()));
        if (slowest.isPresent()) {
            InFlightRecord record = slowest.get().inFlight().orElseThrow();
            String reader =
                    slowest.get().member().map(id -> names.getOrDefault(id, id)).orElse("its reader");
            return new Diagnosis(stalled.orElse(reader + " is slow but making progress"), Optional.of(record));
        }
        if (stalled.isPresent()) {
            return new Diagnosis(stalled.get());
        }
        return new Diagnosis(group.members().stream()
                .filter(member -> !member.target().containsAll(member.assigned()))
                .findFirst()
                .map(member -> "others wait for " + Groups.name(member) + " to revoke "
                        + Units.plural(
                                (int) member.assigned().stream()
                                        .filter(each -> !member.target().contains(each))
                                        .count(),
                                "partition"))
                .orElse(""));
    }

    private static String stalled(GroupDescription.Member member) {
        return Groups.name(member) + " has made no progress for " + Units.duration(member.idle())
                + member.progressTimeout()
                        .map(timeout -> "; after " + Units.duration(timeout) + " its partitions go to other members")
                        .orElse("");
    }

    /** Returns the lines of the text output. */
    public List<String> lines() {
        List<String> lines = queue.map(this::queueLines).orElseGet(this::groupLines);
        if (!why.problem().isEmpty()) {
            lines.add("why: " + why.text());
        }
        return lines;
    }

    private List<String> queueLines(QueueCounts total) {
        List<String> lines = new ArrayList<>();
        lines.add(groupId + "   queue   " + Units.plural(members.size(), "worker") + "   " + Groups.lag(lagRecords)
                + Groups.caughtUpIn(caughtUpInMs.map(Duration::ofMillis)));
        Table table = new Table("TOPIC", "PARTITION", "WAITING", "IN FLIGHT", "DELAYED", "DEAD", "OLDEST", "STATE");
        for (Partition each : partitions) {
            table.row(
                    each.topic(),
                    each.partition(),
                    each.count(QueueCounts::waiting),
                    each.count(QueueCounts::inFlight),
                    each.count(QueueCounts::delayed),
                    each.count(QueueCounts::dead),
                    Groups.duration(each.behindMs().map(Duration::ofMillis)),
                    each.state());
        }
        lines.addAll(table.lines());
        if (total.dead() > 0) {
            lines.add("see the dead records:  " + ShellCommand.of("group dead", groupId));
        }
        return lines;
    }

    private List<String> groupLines() {
        List<String> lines = new ArrayList<>();
        lines.add(groupId + "   " + state + "   " + Units.plural(members.size(), "member") + "   "
                + Groups.lag(lagRecords)
                + behindMs.filter(ms -> ms > 0)
                        .map(ms -> " · " + Units.duration(Duration.ofMillis(ms)) + " behind")
                        .orElse("")
                + Groups.caughtUpIn(caughtUpInMs.map(Duration::ofMillis)));
        if (!partitions.isEmpty()) {
            Table table = new Table("TOPIC", "PARTITION", "COMMITTED", "END", "LAG", "BEHIND", "MEMBER", "STATE");
            for (Partition each : partitions) {
                table.row(
                        each.topic(),
                        each.partition(),
                        Groups.orElse(each.committed(), "-"),
                        Groups.orElse(each.end(), "-"),
                        Groups.orElse(each.lag(), "unknown"),
                        Groups.duration(each.behindMs().map(Duration::ofMillis)),
                        each.member(),
                        each.state());
            }
            lines.addAll(table.lines());
        }
        return lines;
    }

    private static Optional<Long> millis(Optional<Duration> duration) {
        return duration.map(Duration::toMillis);
    }
}
