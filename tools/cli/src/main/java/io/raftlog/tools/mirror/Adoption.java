package io.raftlog.tools.mirror;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.common.Futures;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes topics that have had a life of their own mirrors of a source, as on the way back after a promotion. The records that the source lacks
 * are saved to files and cut off, so that only the difference is copied.
 *
 * <pre>
 * fence producers and mirrors -> for each partition: find where it diverges, save and verify -> groups -> truncate -> mark as mirrors
 * </pre>
 *
 * It may be killed at any time. No mirror follows the topics until a repeated run has completed it.
 *
 * <p>Confined to one thread. Partitions are compared in parallel.
 */
public final class Adoption {
    /**
     * @param cuts the partitions that have diverged
     * @param copiedAgain the partitions that are emptied, because compaction or retention leaves nothing from which they could continue
     */
    public record Result(List<TailFile.Cut> cuts, List<String> copiedAgain) {}

    /**
     * A partition of the target, compared with its source.
     *
     * @param cut has the end offset if the source has all its records
     * @param syncedMs until when the source's log is known to have been the same; 0 if that is unknown
     * @param isOutdated whether none of the records can stay
     */
    private record Compared(
            TopicPlan plan, CopiedLog log, long end, TailFile.Cut cut, long syncedMs, boolean isOutdated) {
        boolean isCut() {
            return end > 0 && (isOutdated || cut.offset() < end);
        }
    }

    /** Without a record of the promotion, the logs are taken to be equal before this many equal records. */
    private static final int EQUAL_RECORDS = 16;

    private static final long FIRST_WINDOW = 1_024;

    /** The time in which the sessions and transactions of lost clients end, with the default timeouts. */
    private static final Duration LOST_CLIENT_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final int MAX_IN_FLIGHT = 64;

    private final RaftlogClient client;
    private final Copies copies;
    private final Source source;
    private final Comparison.Readers sourceReaders;
    private final MirrorClock clock;
    private final Map<PartitionId, MirrorReport> reports;
    private final List<TopicPlan> topics;
    private final List<Source.Group> groups;

    /** @param plan of a mirror that {@linkplain Mirror.Existing#ADOPT adopts} */
    public Adoption(
            RaftlogClient client, Source source, Comparison.Readers sourceReaders, Mirror.Plan plan, MirrorClock clock)
            throws Exception {
        this.client = client;
        this.copies = client.admin().copies();
        this.source = source;
        this.sourceReaders = sourceReaders;
        this.clock = clock;
        this.reports = Workers.await(MirrorStatus.reports(client.admin()));
        this.topics = plan.topics().stream()
                .filter(topic -> topic.action() == TopicPlan.Action.ADOPT)
                .toList();
        this.groups = plan.groups();
    }

    /** Counts the records that would be cut off, and changes nothing. */
    public Result plan() throws Exception {
        List<Compared> compared = compareAll(Optional.empty());
        return result(
                compared,
                compared.stream()
                        .filter(each -> each.isCut() && each.isOutdated())
                        .toList());
    }

    private static Result result(List<Compared> compared, List<Compared> emptied) {
        return new Result(
                compared.stream()
                        .filter(each -> each.cut().offset() < each.end())
                        .map(Compared::cut)
                        .toList(),
                emptied.stream()
                        .map(each -> each.log().name().toString())
                        .sorted()
                        .toList());
    }

    /**
     * @param directory gets the records that are cut off
     * @param progress gets lines for the user: what the call waits for, and each file before anything is cut
     */
    public Result apply(Path directory, Consumer<String> progress) throws Exception {
        if (topics.isEmpty()) {
            return new Result(List.of(), List.of());
        }
        awaitNoMembers(progress);
        mark(MirrorMarks.ADOPTING);
        List<Compared> compared = compareAll(Optional.of(directory));
        compared.forEach(each -> each.cut().file().ifPresent(file -> progress.accept("saved " + file)));
        handOverGroups(compared);
        Set<Compared> emptied = ConcurrentHashMap.newKeySet();
        Workers.run(compared.stream()
                .filter(Compared::isCut)
                .<Callable<Void>>map(each -> () -> {
                    String mark = each.plan().mark() + MirrorMarks.ADOPTING;
                    long point = each.isOutdated()
                            ? 0
                            : each.log()
                                    .truncationPoint(
                                            client.admin(),
                                            each.plan().copy(),
                                            mark,
                                            each.cut().offset(),
                                            /* needsAllReplicas= */ true,
                                            clock);
                    // Otherwise the point is 0 only because the cut is within the first batch or transaction.
                    boolean mayLackRecords = each.isOutdated()
                            || each.plan().settings().isCompacted()
                            || each.log().start() > 0;
                    Workers.await(copies.truncate(each.log().id(), mark, point, each.end()));
                    if (point == 0 && each.cut().offset() > 0 && mayLackRecords) {
                        emptied.add(each);
                    }
                    return null;
                })
                .toList());
        report(compared);
        mark("");
        return result(compared, List.copyOf(emptied));
    }

    private void mark(String suffix) throws Exception {
        MirrorMarks.set(
                client.admin(),
                topics.stream().collect(Collectors.toMap(TopicPlan::name, plan -> plan.mark() + suffix)),
                clock);
    }

    private Set<String> groupsOfTopics() {
        Set<String> names = topics.stream().map(plan -> plan.source().name()).collect(Collectors.toSet());
        return groups.stream()
                .filter(group -> group.offsets().keySet().stream().anyMatch(name -> names.contains(name.topic())))
                .map(Source.Group::id)
                .collect(Collectors.toSet());
    }

    /** A site that returns still has the members that it had when it was lost, until their sessions time out. */
    private void awaitNoMembers(Consumer<String> progress) throws Exception {
        long deadline = clock.nanoTime() + LOST_CLIENT_TIMEOUT.toNanos();
        List<String> running = groupsWithMembers();
        if (!running.isEmpty()) {
            progress.accept("waiting until these groups have no members on this cluster: " + Mirror.names(running));
        }
        while (!running.isEmpty()) {
            if (clock.nanoTime() - deadline > 0) {
                throw CommandFailure.of(
                        ErrorCode.GROUP_NOT_EMPTY,
                        "nothing is adopted, because these groups have members on this cluster, and must get the source's offsets: "
                                + Mirror.names(running),
                        "stop the clients of this cluster, and run this again when their sessions have timed out");
            }
            clock.sleep(POLL_INTERVAL);
            running = groupsWithMembers();
        }
    }

    private List<String> groupsWithMembers() throws Exception {
        Set<String> replaced = groupsOfTopics();
        return Workers.await(client.admin().listGroups()).stream()
                .filter(group -> group.members() > 0)
                .map(GroupListing::groupId)
                .filter(replaced::contains)
                .map(Names::printable)
                .toList();
    }

    private List<Compared> compareAll(Optional<Path> directory) throws Exception {
        Map<TopicPartition, Source.Range> ranges = source.ranges(
                topics.stream().flatMap(plan -> plan.source().topicPartitions()).collect(Collectors.toSet()));
        Map<Integer, Compared> compared = new ConcurrentSkipListMap<>();
        List<Callable<Void>> tasks = new ArrayList<>();
        for (TopicPlan plan : topics) {
            for (int number = 0; number < plan.copy().partitions().size(); number++) {
                var name = new TopicPartition(plan.name(), number);
                Source.Range range = ranges.get(name);
                if (range == null) {
                    throw CommandFailure.of(
                            ErrorCode.UNREACHABLE,
                            "the source has no leader for " + name,
                            "run this again when it has one, or leave the topic out with --exclude");
                }
                var log = new CopiedLog(copies, name, plan.id(number));
                int index = tasks.size();
                tasks.add(() -> {
                    compared.put(index, compare(plan, log, range, directory));
                    return null;
                });
            }
        }
        Workers.run(tasks);
        return List.copyOf(compared.values());
    }

    private Compared compare(TopicPlan plan, CopiedLog log, Source.Range range, Optional<Path> directory)
            throws Exception {
        long end = directory.isPresent() ? awaitTransactions(log) : stableEnd(Workers.await(copies.end(log.id())));
        long start = log.start();
        Optional<Promoted> promoted = lastPromotion(plan);
        OptionalLong equalBelow =
                promoted.map(found -> found.offsetOf(log.id().partition())).orElse(OptionalLong.empty());
        long syncedMs = promoted.filter(found -> equalBelow.isPresent())
                .map(Promoted::timeMs)
                .orElseGet(() ->
                        lastReport(plan, log.id()).map(MirrorReport::syncedMs).orElse(0L));
        boolean mayLackTombstones = plan.settings().isCompacted()
                && clock.millis() - syncedMs > Long.parseLong(plan.settings().effective("delete.retention.ms"));
        // Records that the source has deleted cannot be compared. They count as missing there, unless they are known to
        // have been equal.
        long from;
        if (equalBelow.isPresent()) {
            from = Math.max(start, Math.min(end, equalBelow.getAsLong()));
        } else if (mayLackTombstones) {
            from = start;
        } else {
            // A promotion at a moment leaves gaps between equal records, so the last of those prove nothing.
            from = findEqualRecords(log, range, start, end, /* backwards= */ promoted.isEmpty());
        }
        TailFile.Cut cut;
        try (var file = new TailFile(log.name(), directory)) {
            cut = file.finish(scan(log, range, from, end, file).firstDifference());
        }
        return new Compared(plan, log, end, cut, syncedMs, mayLackTombstones || range.start() > cut.offset());
    }

    private Optional<MirrorReport> lastReport(TopicPlan plan, PartitionId id) {
        return Optional.ofNullable(reports.get(id))
                .filter(report -> report.source().equals(plan.mark()));
    }

    /** The last time that one of the two topics was promoted from the other. Empty if the target has followed the source since. */
    private Optional<Promoted> lastPromotion(TopicPlan plan) {
        String own = MirrorMarks.of(client.clusterId(), plan.copy().id());
        return MirrorStatus.sourceOf(plan.copy()).equals(plan.mark())
                ? Optional.empty()
                : Stream.concat(
                                Promoted.of(plan.source().configs())
                                        .filter(found -> found.source().equals(own))
                                        .stream(),
                                Promoted.of(plan.copy().configs())
                                        .filter(found -> found.source().equals(plan.mark()))
                                        .stream())
                        .max(Comparator.comparingLong(Promoted::timeMs));
    }

    private static long stableEnd(Copies.End end) {
        return end.openTransactions().values().stream().reduce(end.offset(), Math::min);
    }

    /** Returns the end offset once the transactions of the lost site have timed out, because their markers will still be appended. */
    private long awaitTransactions(CopiedLog log) throws Exception {
        long deadline = clock.nanoTime() + LOST_CLIENT_TIMEOUT.toNanos();
        Copies.End end = Workers.await(copies.end(log.id()));
        while (!end.openTransactions().isEmpty()) {
            if (clock.nanoTime() - deadline > 0) {
                throw CommandFailure.of(
                        ErrorCode.TIMED_OUT,
                        "nothing is cut, because a transaction is open in " + log.name() + " on this cluster",
                        "find it with  raftlog transaction list, abort it, and run this again");
            }
            clock.sleep(POLL_INTERVAL);
            end = Workers.await(copies.end(log.id()));
        }
        return end.offset();
    }

    /**
     * Returns an offset before which the logs have not diverged, or else the target's log start offset.
     *
     * @param backwards whether to search from the end, in growing windows
     */
    private long findEqualRecords(CopiedLog log, Source.Range range, long start, long end, boolean backwards)
            throws Exception {
        long lowest = Math.max(start, Math.min(range.start(), end));
        long common = Math.max(lowest, Math.min(end, range.stable()));
        for (long window = FIRST_WINDOW; backwards && window < common - lowest; window *= 4) {
            if (scan(log, range, common - window, common, new TailFile(log.name(), Optional.empty()))
                            .equalBefore()
                    >= EQUAL_RECORDS) {
                return common - window;
            }
        }
        return lowest > start
                        && scan(
                                                log,
                                                range,
                                                lowest,
                                                Math.min(common, lowest + FIRST_WINDOW),
                                                new TailFile(log.name(), Optional.empty()))
                                        .equalBefore()
                                > 0
                ? lowest
                : start;
    }

    /**
     * @param firstDifference the end offset if there is none
     * @param equalBefore the number of records before it
     */
    private record Scan(long firstDifference, long equalBefore) {}

    /** Compares a range of offsets, and adds the records that the source lacks to the file. */
    private Scan scan(CopiedLog log, Source.Range range, long from, long end, TailFile file) throws Exception {
        if (from >= end) {
            return new Scan(end, 0);
        }
        long first = Math.max(from, range.start());
        long last = Math.min(end, range.stable());
        var difference = new AtomicLong(Math.max(from, last));
        var equal = new AtomicLong();
        try (Comparison.Reader reader = first < last ? sourceReaders.open(log.name(), first) : null) {
            RowCursor ofSource = reader == null ? null : new RowCursor(log.name(), reader, last, clock);
            log.forEachBatch(from, end, batch -> {
                for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                    if (record.offset() < from || record.offset() >= end) {
                        continue;
                    }
                    difference.accumulateAndGet(ofSource == null ? end : ofSource.skipTo(record.offset()), Math::min);
                    if (ofSource == null || !rowOf(record).equals(ofSource.take(record.offset()))) {
                        difference.accumulateAndGet(record.offset(), Math::min);
                        file.add(batch, record);
                    } else if (record.offset() < difference.get()) {
                        equal.incrementAndGet();
                    }
                }
            });
            difference.accumulateAndGet(ofSource == null ? end : ofSource.skipTo(last), Math::min);
        }
        return new Scan(difference.get(), equal.get());
    }

    private static Comparison.Row rowOf(Record record) {
        return new Comparison.Row(record.offset(), record.timestamp(), record.key(), record.value(), record.headers());
    }

    /**
     * Makes the offsets of the groups copies, so that a mirror replaces them by the source's, even by lower ones. None stays beyond a cut,
     * where other records will follow.
     */
    private void handOverGroups(List<Compared> compared) throws Exception {
        Map<PartitionId, Compared> byId =
                compared.stream().collect(Collectors.toMap(each -> each.log().id(), each -> each));
        Set<String> onSource = groupsOfTopics();
        var refusals = new Refusals();
        refusals.attemptAll(
                Workers.await(client.admin().listGroups()).stream()
                        .filter(group -> !group.groupId().equals(MirrorReport.GROUP))
                        .toList(),
                group -> GroupSync.label(group.groupId()),
                group -> copies.offsets(group.groupId())
                        .thenCompose(offsets -> {
                            List<CommittedOffset> changed = new ArrayList<>();
                            for (CommittedOffset offset : offsets) {
                                Compared partition = byId.get(offset.partition());
                                if (partition == null) {
                                    continue;
                                }
                                // A queue may have finished records beyond its offset.
                                boolean isBeyond = partition.cut().offset() < partition.end()
                                        && (group.queue()
                                                || offset.offset()
                                                        > partition.cut().offset());
                                if (isBeyond || (onSource.contains(group.groupId()) && !offset.copied())) {
                                    changed.add(new CommittedOffset(
                                            offset.partition(),
                                            Math.min(
                                                    offset.offset(),
                                                    partition.cut().offset()),
                                            offset.metadata()));
                                }
                            }
                            return GroupSync.commit(copies, group.groupId(), group.queue(), changed);
                        })
                        .thenApply(done -> true));
        refusals.throwIfAny(
                "nothing is cut, because the offsets of these groups cannot be changed",
                "stop their members, and run this again");
    }

    /** Tells the mirrors since when a tombstone may be missing. An empty partition is a first copy. */
    private void report(List<Compared> compared) throws Exception {
        List<Long> ends = Workers.await(Futures.inBatches(
                compared, MAX_IN_FLIGHT, each -> copies.endOffset(each.log().id())));
        List<CommittedOffset> offsets = new ArrayList<>();
        for (int i = 0; i < compared.size(); i++) {
            Compared each = compared.get(i);
            long end = ends.get(i);
            offsets.add(new CommittedOffset(
                    each.log().id(),
                    end,
                    new MirrorReport(
                                    each.plan().mark(),
                                    end,
                                    end,
                                    clock.millis(),
                                    end == 0 ? 0 : each.syncedMs(),
                                    false,
                                    "")
                            .metadata()));
        }
        Workers.await(GroupSync.commit(copies, MirrorReport.GROUP, /* queue= */ false, offsets));
    }
}
