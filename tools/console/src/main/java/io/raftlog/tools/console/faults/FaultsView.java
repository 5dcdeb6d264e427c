package io.raftlog.tools.console.faults;

import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.cluster.RaftGroup;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import io.raftlog.tools.console.raft.GroupRow;
import io.raftlog.tools.console.raft.RaftPicture;
import io.raftlog.tools.console.web.Chart;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The view of {@code faults.jte}.
 *
 * @param nodes the nodes' processes
 * @param picture what the nodes report; empty if none has responded
 * @param run the current or the last run of the writer
 * @param starting what is being started, such as {@code node 2}
 */
public record FaultsView(
        List<NodeReport> nodes,
        Optional<RaftPicture> picture,
        Optional<WriterRun.Status> run,
        Optional<String> starting,
        Optional<ErrorReport> startFailure,
        Optional<String> dataOption,
        boolean secured,
        boolean mayChange) {
    private static final int MAX_EVENTS = 4;

    /** A button, with the parameter that it posts. */
    public record Repair(String name, String value, String reason, String command) {}

    /** Whether every action would fail, because a node must check the user's permission and none is running. */
    public boolean needsShell() {
        return secured && inState(NodeState.RUNNING).isEmpty();
    }

    public WriterRun.Phase phase() {
        return run.map(WriterRun.Status::phase).orElse(WriterRun.Phase.FINISHED);
    }

    /** The metadata group and the writer's partitions. They are ordered by name, so that a fault moves no row. */
    public List<GroupRow> groups() {
        return GroupRow.of(picture.stream()
                .flatMap(each -> each.groups().stream())
                .filter(group ->
                        group.partition().stream().allMatch(each -> each.topic().equals(WriterRun.TOPIC)))
                .sorted(Comparator.comparing(RaftGroup::name))
                .toList());
    }

    /** The Raft group whose leader the page offers to kill: the writer's first partition, or else the metadata. */
    public String target() {
        return phase() == WriterRun.Phase.WRITING
                ? new TopicPartition(WriterRun.TOPIC, 0).toString()
                : RaftGroup.METADATA;
    }

    /** The leader of the {@link #target}; empty if it has none whose process runs. */
    public OptionalInt leader() {
        return groups().stream()
                .map(GroupRow::worst)
                .filter(group -> group.name().equals(target()))
                .flatMapToInt(group -> group.leader().stream())
                .filter(inState(NodeState.RUNNING)::contains)
                .findFirst();
    }

    /** Returns what brings missing nodes back; empty if all run, or while a start is in progress. */
    public Optional<Repair> repair() {
        List<Integer> paused = inState(NodeState.PAUSED);
        List<Integer> stopped = inState(NodeState.STOPPED);
        if (!paused.isEmpty()) {
            return Optional.of(repair(NodeFaults.Action.RESUME, paused.get(0), "paused"));
        }
        if (stopped.isEmpty() || starting.isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                stopped.size() == 1
                        ? repair(NodeFaults.Action.RESTART, stopped.get(0), "down")
                        : new Repair(
                                "start",
                                "all",
                                stopped.size() + " nodes are down.",
                                LocalAdmin.command("start", dataOption)));
    }

    private Repair repair(NodeFaults.Action action, int node, String state) {
        return new Repair(
                action.verb(),
                Integer.toString(node),
                "Node " + node + " is " + state + ".",
                command(action.verb(), node));
    }

    private List<Integer> inState(NodeState state) {
        return nodes.stream()
                .filter(node -> node.state() == state)
                .map(NodeReport::id)
                .toList();
    }

    /** Says what the last check has covered. */
    public static String coverage(WriterRun.Status run) {
        if (run.checkPending()) {
            return "earlier; checking again";
        }
        if (run.phase() == WriterRun.Phase.WRITING) {
            return "after the last event";
        }
        return run.failure().isEmpty() ? "at the end" : "before the error above";
    }

    /** The command that does the same as the button of a node. */
    public String command(String verb, int node) {
        return LocalAdmin.command(verb + " " + node, dataOption);
    }

    /** The last events, newest first. */
    public List<AckTimeline.Event> events() {
        return run.stream()
                .flatMap(status -> status.timeline().events().stream())
                .sorted(Comparator.comparingLong(AckTimeline.Event::atMs).reversed())
                .limit(MAX_EVENTS)
                .toList();
    }

    public static Chart rateChart(WriterRun.Status run) {
        return chart(run, "acknowledged records/s", AckTimeline.Bucket::perSecond);
    }

    public static Chart pauseChart(WriterRun.Status run) {
        return chart(run, "longest pause of a partition, ms", AckTimeline.Bucket::pauseMs);
    }

    /** The window grows with the run, so that the first seconds are readable. */
    private static Chart chart(WriterRun.Status run, String unit, ToDoubleFunction<AckTimeline.Bucket> value) {
        List<AckTimeline.Bucket> buckets = run.timeline().buckets();
        Duration span = Duration.ofMillis((long) buckets.size() * AckTimeline.BUCKET_MS);
        Instant start = run.started();
        return new Chart(
                unit,
                buckets.stream()
                        .map(bucket -> new Chart.Point(start.plusMillis(bucket.atMs()), value.applyAsDouble(bucket)))
                        .toList(),
                run.timeline().events().stream()
                        .filter(event -> event.atMs() <= span.toMillis())
                        .map(event -> new Chart.Mark(start.plusMillis(event.atMs()), event.label()))
                        .toList(),
                start.plus(span),
                Stream.of(20, 40, 60, 120)
                        .map(Duration::ofSeconds)
                        .filter(window -> window.compareTo(span) >= 0)
                        .findFirst()
                        .orElse(WriterRun.MAX_DURATION),
                run.phase() == WriterRun.Phase.FINISHED ? "end" : "now");
    }
}
