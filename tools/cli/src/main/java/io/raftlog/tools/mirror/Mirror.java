package io.raftlog.tools.mirror;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.topic.MirrorStatus;
import io.raftlog.tools.mirror.TopicPlan.Action;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Copies a {@link Source} to a cluster. A {@code read_committed} consumer then gets the same records at the same offsets on both
 * sides. All state is on the target, so a mirror may be killed at any time, and two may run at once.
 *
 * <p>Each round reads the offsets of the source's groups, and then its end offsets. The groups' offsets are committed once the
 * copy has reached these ends, so no group is ahead of its input or its output. A partition in trouble holds back only the offsets in it.
 * The groups that commit in transactions follow {@link Moments} instead, if the source has those.
 *
 * <p>Confined to one thread. Records are copied on another one.
 */
public final class Mirror implements AutoCloseable {
    /** What happens to a topic that exists on the target, and is no mirror. */
    public enum Existing {
        REFUSE,
        /** The plan leaves it to an {@link Adoption}. The rounds refuse it, so that a later promotion lasts. */
        ADOPT,
        /** It is left as it is, and must have the source's records. */
        CHECK
    }

    /**
     * The options of a mirror.
     *
     * @param topics by their names on the source
     * @param renames maps a topic's name on the source to its name on the target
     * @param replicas the replication factor of new topics; 0 for the one that the source suggests
     * @param configs settings that override those of every topic
     * @param bytesPerSecond the limit on the rate of reads; 0 for none
     * @param acceptGap whether a partition continues after the source has deleted records that were not copied
     * @param skipInvalidBatches whether an invalid batch leaves a gap, instead of stopping its partition
     * @param keepSettings whether mirrored topics keep their settings, which another mirror may have overridden
     */
    public record Options(
            TopicSelection topics,
            Map<String, String> renames,
            int replicas,
            Map<String, String> configs,
            Existing existing,
            long bytesPerSecond,
            boolean acceptGap,
            boolean skipInvalidBatches,
            boolean keepSettings) {
        public static final Options DEFAULT =
                new Options(TopicSelection.ALL, Map.of(), 0, Map.of(), Existing.REFUSE, 0, false, false, false);
    }

    /** Receives what a mirror does. Called by two threads. */
    public interface Listener {
        void warn(String line);

        /** Called after each append. */
        default void onCopied(long bytes) {}

        /** Called after each round. */
        default void onProgress(Progress progress) {}
    }

    /**
     * How far the copy is.
     *
     * @param remaining the offsets that the running partitions lack
     * @param copied the sum of the offsets that they have, whose growth is the rate
     * @param failing whether the last round has failed, so that the source may have more
     * @param delay what is missing besides records; empty if nothing is
     */
    public record Progress(int partitions, int stopped, long remaining, long copied, boolean failing, String delay) {}

    /**
     * What a mirror would do.
     *
     * @param ranges the source's offsets, except for unavailable partitions
     * @param groups the groups that have offsets in these topics
     * @param notes what is left out or changed
     */
    public record Plan(
            List<TopicPlan> topics,
            Map<TopicPartition, Source.Range> ranges,
            List<Source.Group> groups,
            List<String> notes) {}

    /** Copies users, ACLs and quotas, once in each round. */
    public interface AccessTask {
        void run(Refusals refusals) throws Exception;
    }

    /** The source's groups, and the offsets of its partitions after these were read. */
    record Checkpoint(
            long timeMs, List<Source.Group> groups, Map<TopicPartition, Source.Range> ranges, List<TopicPlan> topics) {}

    private static final Duration ROUND_INTERVAL = Duration.ofSeconds(2);
    private static final Duration MAX_ROUND_PAUSE = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /** How long a round waits for the copy to reach its end offsets. */
    private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(1);

    /** A copy that must end gives up on its partitions after this time without progress. */
    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

    /** Each read may return a large batch. */
    private static final int MAX_TAIL_READS = 16;

    private static final int MAX_NAMES = 5;

    public static final String ACCESS_ENDED =
            "users, ACLs and quotas are not copied, because a topic is promoted. Change them"
                    + " here, and promote the other topics, or restart the mirror without --with-acls";

    /** Older offsets of groups are reported as a delay. */
    private static final Duration MAX_OFFSETS_AGE = Duration.ofSeconds(20);

    private final RaftlogClient client;
    private final Source source;
    private final Options options;
    private final Listener listener;
    private final MirrorClock clock;
    private final TopicSync topicSync;
    private final GroupSync groupSync;
    /** Commits the offsets of moments. */
    private final GroupSync momentSync;

    private final Moments moments;
    private final Copier copier;
    private final PartitionMirror.Context context;

    /** By the partition's name on the source. */
    private final Map<TopicPartition, MirroredPartition> partitions = new LinkedHashMap<>();

    /** The reports on the topics whose source is gone. */
    private final Map<PartitionId, MirrorReport> orphans = new HashMap<>();

    /** The warnings of the previous round, which are not repeated. */
    private Set<String> warned = Set.of();

    private Set<String> warnings = new HashSet<>();
    /** The time of the last checkpoint whose groups were committed, or else of the start. */
    private long offsetsMs;

    private boolean hasOffsets;

    /** The partitions that had no leader on the source in the last round. */
    private List<TopicPartition> leaderless = List.of();

    /** Whether a topic was promoted, so that the target has a life of its own. */
    private boolean isInUse;

    /** Whether the current round has read both sides. */
    private boolean hasObserved;

    /** What the last round has left out; empty if nothing. It has no names, because the owners of all mirrored topics may read it. */
    private String omission = "";

    /** The oldest checkpoint whose groups are not committed yet. */
    private @Nullable Checkpoint pending;

    public Mirror(RaftlogClient client, Source source, Options options, Listener listener) {
        this(client, source, options, listener, MirrorClock.SYSTEM);
        copier.start();
    }

    /** Starts no thread, so that a simulation can run the {@link #copier} while its clock sleeps. */
    Mirror(RaftlogClient client, Source source, Options options, Listener listener, MirrorClock clock) {
        if (source.isLive() && source.id().equals(client.clusterId())) {
            throw CommandFailure.usage(
                    "the source and the target are both the cluster " + source.id(),
                    "--from names the source, and -b the target; two clusters need different values of cluster.id");
        }
        this.client = client;
        this.source = source;
        this.options = options;
        this.listener = listener;
        this.clock = clock;
        this.offsetsMs = clock.millis();
        this.moments = new Moments(source, client, options.topics(), clock);
        this.momentSync = new GroupSync(client, source.isLive());
        this.topicSync = new TopicSync(client, source.id(), source.isLive(), options);
        this.groupSync = new GroupSync(client, source.isLive());
        this.copier = new Copier(source.fetcher(), clock, options.bytesPerSecond());
        this.context = new PartitionMirror.Context(
                client.admin().copies(), copier, clock, new Semaphore(MAX_TAIL_READS), options, listener);
    }

    Copier copier() {
        return copier;
    }

    Listener listener() {
        return listener;
    }

    MirrorClock clock() {
        return clock;
    }

    /** Changes nothing. {@code refusals} gets what the source does not give, and what the target does not take. */
    public Plan plan(Refusals refusals) throws Exception {
        List<Source.Group> groups = source.groups(refusals);
        var unread = new Refusals();
        TopicSync.Plans plans = topicSync.plan(
                source.topics(options.topics(), unread), unread.isEmpty(), options.existing(), reports(), refusals);
        refusals.addAll(unread);
        isInUse = plans.anyPromoted();
        Map<String, List<String>> topicsByNote = new TreeMap<>();
        for (TopicPlan plan : plans.topics()) {
            plan.settings()
                    .notes()
                    .forEach(note -> topicsByNote
                            .computeIfAbsent(note, key -> new ArrayList<>())
                            .add(plan.name()));
        }
        List<String> notes = new ArrayList<>();
        topicsByNote.forEach((note, topics) -> notes.add(names(topics) + ": " + note));
        plans.orphans()
                .forEach((topic, reason) -> notes.add("topic " + topic.name() + " " + reason + ", and is stopped"));
        if (options.existing() == Existing.ADOPT && !plans.onlyOnTarget().isEmpty()) {
            notes.add("the source lacks these topics, so they stay as they are, and their records are only here: "
                    + names(plans.onlyOnTarget()));
        }
        Set<TopicPartition> all =
                partitionsOf(plans.topics().stream().map(TopicPlan::source).toList());
        return new Plan(
                plans.topics(),
                source.ranges(all),
                groups.stream()
                        .filter(group ->
                                !Collections.disjoint(all, group.offsets().keySet()))
                        .toList(),
                notes);
    }

    /** Whether the last plan or round has found a promoted topic. Users, ACLs and quotas are then not copied. */
    public boolean isInUse() {
        return isInUse;
    }

    /** Joins the first few names. */
    public static String names(Collection<?> all) {
        return all.stream().limit(MAX_NAMES).map(String::valueOf).collect(Collectors.joining(", "))
                + (all.size() > MAX_NAMES ? " and " + (all.size() - MAX_NAMES) + " more" : "");
    }

    private static Set<TopicPartition> partitionsOf(List<Source.Topic> topics) {
        return topics.stream().flatMap(Source.Topic::topicPartitions).collect(Collectors.toSet());
    }

    private Map<PartitionId, MirrorReport> reports() throws Exception {
        return source.isLive() ? Workers.await(MirrorStatus.reports(client.admin())) : Map.of();
    }

    /**
     * Follows the source until the thread is interrupted. It outlasts failures of either side, and reports them.
     *
     * @param isPartial whether the operator has accepted that refused parts are left out
     */
    public void follow(Optional<AccessTask> access, boolean isPartial) throws Exception {
        while (true) {
            long beganNanos = clock.nanoTime();
            var refusals = new Refusals();
            hasObserved = false;
            String failure = attempt(() -> round(refusals));
            refusals.lines().forEach(this::warn);
            // A revocation must not wait for a round that has failed because of somebody's topic or group.
            if (hasObserved) {
                omission = access.isPresent() ? copyAccess(access.get(), isPartial) : "";
                if (omission.isEmpty() && !isPartial && !refusals.isEmpty()) {
                    omission =
                            "topics or groups are refused. The mirror's output names them, and --partial accepts that";
                }
            }
            attempt(() -> report(failure));
            listener.onProgress(progress(!failure.isEmpty()));
            warned = warnings;
            warnings = new HashSet<>();
            // A round over a large source takes long, and must not keep that source busy.
            long pauseNanos = Math.min(MAX_ROUND_PAUSE.toNanos(), clock.nanoTime() - beganNanos);
            clock.sleep(Duration.ofNanos(Math.max(pauseNanos, ROUND_INTERVAL.toNanos() - pauseNanos)));
        }
    }

    /** Returns what is left out, or an empty string. */
    private String copyAccess(AccessTask task, boolean isPartial) throws Exception {
        if (isInUse) {
            warn(ACCESS_ENDED);
            return ACCESS_ENDED;
        }
        var refusals = new Refusals();
        String failure = attempt(() -> task.run(refusals));
        refusals.lines().forEach(this::warn);
        return failure.isEmpty() && (isPartial || refusals.isEmpty())
                ? ""
                : "users, ACLs or quotas are not copied. The mirror's output says why";
    }

    /** Returns why a step has failed, or an empty string. */
    private String attempt(Refusals.Step step) throws Exception {
        copier.requireRunning();
        try {
            step.run();
            return "";
        } catch (CommandFailure | RaftlogException e) {
            warn(e.getMessage() + "; retrying");
            return String.valueOf(e.getMessage());
        }
    }

    private void warn(String line) {
        if (warnings.add(line) && !warned.contains(line)) {
            listener.warn(line);
        }
    }

    private void round(Refusals refusals) throws Exception {
        moments.load();
        Checkpoint latest = observe(refusals);
        hasObserved = true;
        leaderless = unavailable(latest);
        moments.take(latest);
        long deadline = clock.nanoTime() + SYNC_TIMEOUT.toNanos();
        while (!hasReached(latest, MirroredPartition::isInTrouble) && deadline - clock.nanoTime() > 0) {
            clock.sleep(POLL_INTERVAL);
        }
        partitions.values().forEach(MirroredPartition::advance);
        if (hasReached(latest, MirroredPartition::isInTrouble)) {
            commitGroups(latest, refusals);
            pending = null;
        } else if (pending == null || hasReached(pending, MirroredPartition::isInTrouble)) {
            if (pending != null) {
                commitGroups(pending, refusals);
            }
            pending = latest;
        }
        Optional<Map<String, Map<PartitionId, CommittedOffset>>> ofMoment = refusals.attempt(
                        "the consistent moment", () -> moments.storeIfReached(partitions))
                .flatMap(stored -> stored);
        if (ofMoment.isPresent()) {
            momentSync.commit(ofMoment.get(), Map.of(), refusals);
        }
        moments.limitCompaction(partitions.values(), refusals);
    }

    /** Reads the source, gives the target its topics, and copies their partitions from now on. */
    Checkpoint observe(Refusals refusals) throws Exception {
        copier.requireRunning();
        List<Source.Group> groups = source.groups(refusals);
        var unread = new Refusals();
        List<Source.Topic> topics = source.topics(options.topics(), unread);
        refusals.addAll(unread);
        groups.stream()
                .filter(group -> !group.complete())
                .forEach(group ->
                        warn(GroupSync.label(group.id()) + " is delayed: the source does not give all its offsets"));
        partitions.values().forEach(MirroredPartition::beforeRange);
        long timeMs = clock.millis();
        Map<TopicPartition, Source.Range> ranges = source.ranges(partitionsOf(topics));
        // The target is read last. If a topic is still a mirror then, these offsets are from before its promotion.
        Map<PartitionId, MirrorReport> reports = reports();
        Existing existing = options.existing() == Existing.ADOPT ? Existing.REFUSE : options.existing();
        TopicSync.Plans plans = topicSync.plan(topics, unread.isEmpty(), existing, reports, refusals);
        List<TopicPlan> applied = topicSync.apply(plans.topics(), refusals);
        isInUse = plans.anyPromoted();

        var checkpoint = new Checkpoint(timeMs, groups, ranges, applied);
        track(checkpoint, reports);
        trackOrphans(plans.orphans(), reports);
        return checkpoint;
    }

    private void track(Checkpoint checkpoint, Map<PartitionId, MirrorReport> reports) {
        Map<TopicPartition, MirroredPartition> before = new HashMap<>(partitions);
        for (TopicPlan plan : checkpoint.topics()) {
            for (int number = 0; number < plan.source().partitions(); number++) {
                var name = new TopicPartition(plan.source().name(), number);
                Source.Range range = checkpoint.ranges().get(name);
                Optional<MirrorReport> report = Optional.ofNullable(reports.get(plan.id(number)))
                        .filter(found -> found.source().equals(plan.mark()));
                if (plan.action() == Action.PROMOTED) {
                    if (range != null
                            && range.end() > report.map(MirrorReport::sourceEnd).orElse(0L)) {
                        warn(name + " is promoted, but the source has records from offset "
                                + report.map(MirrorReport::sourceEnd).orElse(0L)
                                + " on, which are not copied; a producer may still write there");
                    }
                } else if (number < plan.copy().partitions().size()) {
                    MirroredPartition known = before.remove(name);
                    if (known != null && known.isOf(plan)) {
                        known.observe(plan, range, checkpoint.timeMs());
                    } else if (range != null) {
                        var added = new MirroredPartition(
                                context,
                                plan,
                                number,
                                range,
                                checkpoint.timeMs(),
                                report,
                                source.isLive(),
                                moments::trimLimit);
                        partitions.put(name, added);
                        copier.add(name, added.mirror());
                    } else if (known != null) {
                        before.put(name, known);
                    }
                }
            }
        }
        before.keySet().forEach(name -> {
            partitions.remove(name);
            copier.remove(name);
        });
    }

    private void trackOrphans(Map<Topic, String> topics, Map<PartitionId, MirrorReport> reports) {
        orphans.clear();
        topics.forEach((topic, reason) -> {
            String wayOut = "keep it:  "
                    + ShellCommand.of("mirror promote").with("--force").with("--topic", topic.name())
                    + "; or delete it:  " + ShellCommand.of("topic delete", topic.name());
            warn("topic " + topic.name() + " " + reason + "; " + wayOut);
            for (Topic.Partition partition : topic.partitions()) {
                var id = new PartitionId(topic.id(), partition.partition());
                MirrorReport last = reports.getOrDefault(id, new MirrorReport("", 0, 0, 0, 0, false, ""));
                String problem = PartitionMirror.stoppedAt(last.copied(), "the topic " + reason, wayOut);
                orphans.put(
                        id,
                        new MirrorReport(
                                MirrorStatus.sourceOf(topic),
                                last.sourceEnd(),
                                last.copied(),
                                clock.millis(),
                                last.syncedMs(),
                                true,
                                problem));
            }
        });
    }

    /** The partitions whose end offset a checkpoint lacks. */
    private static List<TopicPartition> unavailable(Checkpoint checkpoint) {
        return checkpoint.topics().stream()
                .filter(plan -> plan.action() != Action.PROMOTED)
                .flatMap(plan -> plan.source().topicPartitions())
                .filter(name -> !checkpoint.ranges().containsKey(name))
                .toList();
    }

    /** Whether all partitions have reached their end offsets in a checkpoint, except those that are left out. */
    private boolean hasReached(Checkpoint checkpoint, Predicate<MirroredPartition> isLeftOut) {
        return checkpoint.ranges().entrySet().stream().allMatch(range -> {
            MirroredPartition partition = partitions.get(range.getKey());
            return partition == null || partition.hasCopied(range.getValue().end()) || isLeftOut.test(partition);
        });
    }

    /** The offsets that the groups should have on the target. */
    private Map<String, Map<PartitionId, CommittedOffset>> offsetsOf(Checkpoint checkpoint) {
        Map<String, Map<PartitionId, CommittedOffset>> offsets = new HashMap<>();
        for (Source.Group group : checkpoint.groups()) {
            group.offsets().forEach((name, offset) -> {
                MirroredPartition partition = partitions.get(name);
                Source.Range range = checkpoint.ranges().get(name);
                // A queue's state may be about any record of the partition.
                if (partition != null
                        && partition.existedAt(checkpoint.timeMs())
                        && !moments.covers(group.id())
                        && ((range != null && partition.hasCopied(range.end()))
                                || (offset.jobs().isEmpty() && partition.hasCopied(offset.offset())))) {
                    offsets.computeIfAbsent(group.id(), id -> new HashMap<>())
                            .put(
                                    partition.id(),
                                    new CommittedOffset(partition.id(), offset.offset(), offset.metadata()));
                }
            });
        }
        return offsets;
    }

    private void commitGroups(Checkpoint checkpoint, Refusals refusals) throws Exception {
        Map<String, Map<PartitionId, CommittedOffset>> offsets = offsetsOf(checkpoint);
        Map<String, Map<PartitionId, ByteBuffer>> queues = new HashMap<>();
        for (Source.Group queue :
                checkpoint.groups().stream().filter(Source.Group::queue).toList()) {
            Map<PartitionId, ByteBuffer> states = new HashMap<>();
            queue.offsets()
                    .forEach((name, offset) -> Optional.ofNullable(partitions.get(name))
                            .map(MirroredPartition::id)
                            .filter(offsets.getOrDefault(queue.id(), Map.of())::containsKey)
                            .ifPresent(id -> offset.jobs().ifPresent(state -> states.put(id, state))));
            queues.put(queue.id(), states);
        }
        // The settings come first, because they decide what a queue delivers.
        groupSync.configure(
                checkpoint.groups().stream()
                        .filter(group -> options.topics().included().isEmpty()
                                || group.offsets().keySet().stream().anyMatch(partitions::containsKey))
                        .toList(),
                refusals);
        var refused = new Refusals();
        groupSync.commit(offsets, queues, refused);
        refusals.addAll(refused);
        if (refused.isEmpty()) {
            offsetsMs = checkpoint.timeMs();
            hasOffsets = true;
        }
    }

    private Optional<MirroredPartition.Delay> delayOf(MirroredPartition partition) {
        OptionalLong momentMs = moments.staleSince(partition);
        if (momentMs.isPresent()) {
            return Optional.of(new MirroredPartition.Delay("the last consistent moment is", momentMs.getAsLong()));
        }
        return clock.millis() - offsetsMs > MAX_OFFSETS_AGE.toMillis()
                ? Optional.of(new MirroredPartition.Delay("the offsets of groups are", offsetsMs))
                : Optional.empty();
    }

    private String delay() {
        if (!omission.isEmpty()) {
            return "incomplete: " + omission;
        }
        if (!leaderless.isEmpty()) {
            return "no leader on the source for " + names(leaderless);
        }
        return partitions.values().stream()
                .flatMap(partition -> delayOf(partition).stream())
                .findFirst()
                .map(delay -> delay.what() + " " + Units.duration(Duration.ofMillis(clock.millis() - delay.sinceMs()))
                        + " old")
                .orElse(hasOffsets ? "" : "the offsets of groups are not copied yet");
    }

    /** Commits a {@link MirrorReport} for each partition. {@code failure} is why the round has failed, if it has. */
    void report(String failure) throws Exception {
        Map<PartitionId, MirrorReport> reports = new HashMap<>(orphans);
        partitions.forEach((name, partition) -> reports.put(
                partition.id(),
                partition.report(failure, delayOf(partition)).withOmission(name.partition() == 0 ? omission : "")));
        Workers.await(GroupSync.commit(
                client.admin().copies(),
                MirrorReport.GROUP,
                /* queue= */ false,
                reports.entrySet().stream()
                        .map(report -> new CommittedOffset(
                                report.getKey(),
                                report.getValue().sourceEnd(),
                                report.getValue().metadata()))
                        .toList()));
    }

    private Progress progress(boolean failing) {
        List<MirrorReport> running = partitions.values().stream()
                .filter(partition -> !partition.isStopped())
                .map(partition -> partition.report("", Optional.empty()))
                .toList();
        int all = partitions.size() + orphans.size();
        return new Progress(
                all,
                all - running.size(),
                running.stream()
                        .mapToLong(report -> report.sourceEnd() - report.copied())
                        .sum(),
                running.stream().mapToLong(MirrorReport::copied).sum(),
                failing,
                delay());
    }

    /**
     * Copies all that the source has now, and commits the offsets of its groups.
     *
     * @param refusals gets the parts that are not copied, among them the partitions that have stopped
     * @return the topics that are complete
     */
    public List<TopicPlan> catchUp(Refusals refusals) throws Exception {
        return catchUp(observe(refusals), refusals);
    }

    List<TopicPlan> catchUp(Checkpoint checkpoint, Refusals refusals) throws Exception {
        if (!unavailable(checkpoint).isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.UNREACHABLE, "the source has no leader for " + names(unavailable(checkpoint)));
        }
        List<String> incomplete = checkpoint.groups().stream()
                .filter(group -> !group.complete())
                .map(group -> GroupSync.label(group.id()))
                .toList();
        if (!incomplete.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.UNREACHABLE,
                    "the source does not give all offsets of " + names(incomplete),
                    "run this again");
        }
        long observedNanos = clock.nanoTime();
        long advancedNanos = observedNanos;
        Progress last = progress(false);
        while (!hasReached(checkpoint, MirroredPartition::isStopped)
                && clock.nanoTime() - advancedNanos < STALL_TIMEOUT.toNanos()) {
            clock.sleep(POLL_INTERVAL);
            if (clock.nanoTime() - observedNanos > ROUND_INTERVAL.toNanos()) {
                // Only a further round notices that the source has deleted or lost records.
                observe(new Refusals());
                observedNanos = clock.nanoTime();
                advancedNanos = progress(false).copied() > last.copied() ? observedNanos : advancedNanos;
                last = progress(false);
                listener.onProgress(last);
            }
        }
        partitions.values().forEach(MirroredPartition::advance);
        if (!hasReached(checkpoint, MirroredPartition::isStopped)) {
            refusals.add("the offsets of groups: the copy has stalled", "");
        } else {
            commitGroups(checkpoint, refusals);
            Map<PartitionId, TopicPartition> names = new HashMap<>();
            partitions.forEach((name, partition) -> names.put(partition.id(), name));
            groupSync.differences(offsetsOf(checkpoint), names).forEach(listener::warn);
        }
        List<TopicPlan> complete = new ArrayList<>();
        for (TopicPlan plan : checkpoint.topics()) {
            List<String> problems = plan.source()
                    .topicPartitions()
                    .flatMap(name -> problemOf(name, checkpoint).stream())
                    .toList();
            problems.forEach(problem -> refusals.add(problem, ""));
            if (problems.isEmpty() && hasReached(checkpoint, MirroredPartition::isStopped)) {
                complete.add(plan);
            }
        }
        return complete;
    }

    private Optional<String> problemOf(TopicPartition name, Checkpoint checkpoint) {
        MirroredPartition partition = partitions.get(name);
        Source.Range range = checkpoint.ranges().get(name);
        if (partition == null || range == null) {
            return Optional.of(name + " is not copied");
        }
        String problem = partition.report("", Optional.empty()).problem();
        if (!partition.isStopped() && partition.hasCopied(range.end()) && partition.end() == range.end()) {
            return Optional.empty();
        }
        return Optional.of(name + " "
                + (problem.isEmpty()
                        ? "ends at offset " + range.end() + " on the source, and at " + partition.end()
                                + " on the target"
                        : problem));
    }

    @Override
    public void close() throws InterruptedException {
        copier.close();
    }
}
