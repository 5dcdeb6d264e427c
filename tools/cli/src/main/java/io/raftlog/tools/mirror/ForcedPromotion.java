package io.raftlog.tools.mirror;

import com.google.common.hash.Hashing;
import com.google.common.hash.HashingOutputStream;
import com.google.common.io.MoreFiles;
import com.google.common.primitives.Bytes;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchValidator;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Promotes topics without their source. The partitions were copied independently, so their ends may split a transaction, or be ahead of the
 * offsets that were committed with it. So the transactions after the last {@linkplain Moments moment} are saved to files and removed, and
 * their groups return to that moment. All other records keep their offsets, and so does the end of each partition.
 *
 * <pre>
 * fence the mirrors -> save and verify all files -> store the plan -> for each partition: truncate, append what stays -> offsets -> unmark
 * </pre>
 *
 * It may be killed at any time. The topics refuse producers until a repeated run has completed it.
 *
 * <p>Confined to one thread.
 */
public final class ForcedPromotion {
    /**
     * What a promotion does, or has done.
     *
     * @param momentMs the time of the oldest moment that is used, by the source's clock; empty if none is
     * @param withoutMoment the topics that are promoted as they are
     */
    public record Result(OptionalLong momentMs, List<String> withoutMoment, List<TailFile.Cut> cuts) {}

    /**
     * A partition that is being cut, in the {@link MirrorStore}.
     *
     * @param point where it is truncated
     * @param start its log start offset before and after, as {@code end} is its end offset
     * @param kept the file with the batches from {@code point} on that stay. It is deleted once they are appended again
     * @param sha256 of that file
     */
    record Rewrite(TailFile.Cut cut, long point, long start, long end, String kept, String sha256) {}

    /**
     * What a promotion does with a topic, in the {@link MirrorStore}. A repeated run completes it, even if a later moment has been stored.
     *
     * @param promotion see {@link Moments.Part}
     * @param base empty if the plan is withdrawn
     */
    record Plan(UUID topicId, int promotion, Optional<Base> base, List<Rewrite> rewrites) {}

    /** A topic's part of a moment. */
    record Base(long timeMs, List<Moments.Partition> partitions) {
        /** A partition that is newer than the moment has no transaction of it. */
        Moments.Partition partition(int number) {
            return number < partitions.size()
                    ? partitions.get(number)
                    : new Moments.Partition(0, 0, Map.of(), false, Map.of());
        }
    }

    private static final String KEY_PREFIX = "promotion/";
    private static final String AS_IS = "promote all that was copied, even parts of transactions:  --at end";
    private static final Duration END_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_REQUEST_BYTES = 1 << 20;
    private static final int MAX_REQUEST_BATCHES = 1_000;
    private static final int MAX_IN_FLIGHT = 256;

    private final Admin admin;
    private final Copies copies;
    private final MirrorStore store;
    private final List<Topic> topics;
    private final MirrorClock clock;
    private final boolean atMoment;
    private final Map<UUID, Base> bases = new HashMap<>();

    /**
     * Reads the moments of the topics, and changes nothing.
     *
     * @param atMoment false to promote the topics as they are
     */
    public ForcedPromotion(RaftlogClient client, List<Topic> topics, boolean atMoment, MirrorClock clock)
            throws Exception {
        this.admin = client.admin();
        this.copies = admin.copies();
        this.store = new MirrorStore(client);
        this.topics = topics;
        this.clock = clock;
        this.atMoment = atMoment;
        findMoments();
    }

    /** A topic that no moment has is promoted as it is. It may be an old one whose first copy has not ended. */
    private void findMoments() throws Exception {
        if (!atMoment) {
            return;
        }
        Map<UUID, Topic> byId = topics.stream().collect(Collectors.toMap(Topic::id, topic -> topic));
        store.forEach(Moments.KEY_PREFIX, Moments.Stored.class, moment -> {
            for (Moments.Part part : moment.topics()) {
                Topic topic = byId.get(part.id());
                if (topic != null && part.isOf(topic)) {
                    bases.merge(
                            topic.id(),
                            new Base(moment.timeMs(), part.partitions()),
                            BinaryOperator.maxBy(Comparator.comparingLong(Base::timeMs)));
                }
            }
        });
    }

    /** Whether the topics return to different moments, as those of several mirrors do. */
    public boolean hasSeveralMoments() {
        return bases.values().stream().map(Base::timeMs).distinct().count() > 1;
    }

    /** See {@link Result#momentMs}. */
    public OptionalLong momentMs() {
        return bases.values().stream().mapToLong(Base::timeMs).min();
    }

    /** Counts the records that would be removed. */
    public Result plan() throws Exception {
        List<TailFile.Cut> cuts = Collections.synchronizedList(new ArrayList<>());
        forEachWithMoment((topic, log, moment) ->
                save(log, moment, log.end(), Optional.empty()).ifPresent(cuts::add));
        return result(cuts);
    }

    private Result result(List<TailFile.Cut> cuts) {
        return new Result(
                momentMs(),
                topics.stream()
                        .filter(topic -> !bases.containsKey(topic.id()))
                        .map(Topic::name)
                        .toList(),
                cuts.stream()
                        .sorted(Comparator.comparing(TailFile.Cut::topic).thenComparingInt(TailFile.Cut::partition))
                        .toList());
    }

    /** @param directory gets the removed records, and for a short time those that follow them */
    public Result apply(Path directory, Mirror.Listener listener) throws Exception {
        if (topics.stream().anyMatch(topic -> MirrorStatus.sourceOf(topic).endsWith(MirrorMarks.ADOPTING))) {
            listener.warn("an adoption was interrupted, so some topics may still have records that their source lacks");
        }
        Map<UUID, Plan> interrupted = interruptedPlans();
        MirrorMarks.set(admin, topics.stream().collect(Collectors.toMap(Topic::name, ForcedPromotion::fenceOf)), clock);
        findMoments(); // A mirror may have stored another one before the fence.
        Map<PartitionId, Rewrite> rewrites = new ConcurrentHashMap<>();
        interrupted.forEach((topicId, plan) -> {
            bases.put(topicId, plan.base().orElseThrow());
            plan.rewrites()
                    .forEach(each ->
                            rewrites.put(new PartitionId(topicId, each.cut().partition()), each));
        });
        forEachWithMoment((topic, log, moment) -> {
            Rewrite earlier = rewrites.get(log.id());
            if (earlier == null
                    || (!Files.exists(Path.of(earlier.kept()))
                            && hasRecordAt(log, earlier.cut().offset()))) {
                prepare(topic, log, moment, directory).ifPresent(rewrite -> rewrites.put(log.id(), rewrite));
            }
        });
        store(topics.stream()
                .filter(topic -> bases.containsKey(topic.id()))
                .map(topic -> new Plan(
                        topic.id(),
                        Moments.promotionOf(topic),
                        Optional.of(Objects.requireNonNull(bases.get(topic.id()))),
                        partitionsOf(topic)
                                .map(rewrites::get)
                                .filter(Objects::nonNull)
                                .toList()))
                .toList());
        Map<UUID, Topic> byId = topics.stream().collect(Collectors.toMap(Topic::id, topic -> topic));
        Workers.run(rewrites.entrySet().stream()
                .<Callable<Void>>map(each -> () -> {
                    rewrite(Objects.requireNonNull(byId.get(each.getKey().topicId())), each.getValue());
                    return null;
                })
                .toList());
        resetGroups();
        Promotion.unmark(admin, promoted(rewrites), clock, listener);
        return result(rewrites.values().stream().map(Rewrite::cut).toList());
    }

    /**
     * Returns the plans that an interrupted run has left. That of a topic which is no longer fenced is withdrawn, because its mark was changed by hand,
     * and it may have other records by now.
     */
    private Map<UUID, Plan> interruptedPlans() throws Exception {
        Map<UUID, Plan> stored = new HashMap<>();
        store.forEach(KEY_PREFIX, Plan.class, plan -> stored.put(plan.topicId(), plan));
        Map<UUID, Plan> interrupted = new HashMap<>();
        List<Plan> withdrawn = new ArrayList<>();
        for (Topic topic : topics) {
            Plan plan = stored.get(topic.id());
            if (plan == null || plan.base().isEmpty() || plan.promotion() != Moments.promotionOf(topic)) {
                continue;
            }
            if (MirrorStatus.sourceOf(topic).equals(fenceOf(topic))) {
                interrupted.put(topic.id(), plan);
            } else {
                withdrawn.add(new Plan(topic.id(), plan.promotion(), Optional.empty(), List.of()));
            }
        }
        store(withdrawn);
        return interrupted;
    }

    private void store(List<Plan> plans) throws Exception {
        if (!plans.isEmpty()) {
            store.write(plans.stream().collect(Collectors.toMap(plan -> KEY_PREFIX + plan.topicId(), plan -> plan)));
        }
    }

    private static String fenceOf(Topic topic) {
        return MirrorMarks.withoutSuffix(topic) + MirrorMarks.PROMOTING;
    }

    private CopiedLog logOf(Topic topic, int partition) {
        return new CopiedLog(
                copies, new TopicPartition(topic.name(), partition), new PartitionId(topic.id(), partition));
    }

    private interface PartitionAction {
        void accept(Topic topic, CopiedLog log, Moments.Partition moment) throws Exception;
    }

    private void forEachWithMoment(PartitionAction action) throws Exception {
        List<Callable<Void>> tasks = new ArrayList<>();
        for (Topic topic : topics) {
            Base base = bases.get(topic.id());
            for (int number = 0; base != null && number < topic.partitions().size(); number++) {
                CopiedLog log = logOf(topic, number);
                Moments.Partition moment = base.partition(number);
                tasks.add(() -> {
                    try {
                        action.accept(topic, log, moment);
                    } catch (RaftlogException e) {
                        throw CommandFailure.of(
                                e.code(),
                                "nothing is promoted, because of " + log.name() + ": " + e.getMessage(),
                                "run this again, or promote the other topics with --topic",
                                "or " + AS_IS);
                    }
                    return null;
                });
            }
        }
        Workers.run(tasks);
    }

    /** Whether a batch is of a transaction that was committed after the moment. */
    private static boolean isRemoved(RecordBatch batch, Moments.Partition moment) {
        long tag = batch.transactionTag();
        return tag >= 0
                && (batch.baseOffset() >= moment.end()
                        || moment.openTransactions().entrySet().stream()
                                .anyMatch(open -> RecordBatch.transactionTagOf(open.getKey()) == tag
                                        && batch.baseOffset() >= open.getValue()));
    }

    /** Saves the records that are removed. Returns empty if there are none. */
    private static Optional<TailFile.Cut> save(
            CopiedLog log, Moments.Partition moment, long end, Optional<Path> directory) throws Exception {
        long start = log.start();
        var first = new AtomicLong(Long.MAX_VALUE);
        try (var file = new TailFile(log.name(), directory)) {
            log.forEachBatch(Math.max(start, moment.stableEnd()), end, batch -> {
                if (isRemoved(batch, moment)) {
                    first.accumulateAndGet(Math.max(start, batch.baseOffset()), Math::min);
                    for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                        if (record.offset() >= start) {
                            file.add(batch, record);
                        }
                    }
                }
            });
            return first.get() == Long.MAX_VALUE ? Optional.empty() : Optional.of(file.finish(first.get()));
        }
    }

    private Optional<Rewrite> prepare(Topic topic, CopiedLog log, Moments.Partition moment, Path directory)
            throws Exception {
        long end = log.end();
        Optional<TailFile.Cut> cut = save(log, moment, end, Optional.of(directory));
        if (cut.isEmpty()) {
            return Optional.empty();
        }
        long start = log.start();
        long point = log.truncationPoint(
                admin, topic, fenceOf(topic), cut.get().offset(), /* needsAllReplicas= */ false, clock);
        if (point == 0 && cut.get().offset() > start) {
            throw CommandFailure.of(
                    ErrorCode.CHECK_FAILED,
                    "nothing is promoted, because " + log.name() + " is compacted beyond the moment",
                    AS_IS);
        }
        Path partial = TailFile.createIn(directory, log.name()).toAbsolutePath();
        var hashed =
                new HashingOutputStream(Hashing.sha256(), new BufferedOutputStream(Files.newOutputStream(partial)));
        try (var out = Channels.newChannel(hashed)) {
            log.forEachBatch(Math.max(start, point), end, batch -> {
                if (!isRemoved(batch, moment)) {
                    out.write((batch.producerId() == RecordBatch.NO_PRODUCER_ID ? batch : batch.asCopy()).buffer());
                }
            });
        }
        TailFile.force(partial);
        String sha256 = hashed.hash().toString();
        Path kept = TailFile.name(partial, log.name(), point, sha256, ".kept");
        var rewrite = new Rewrite(cut.get(), point, start, end, kept.toString(), sha256);
        requireIntact(rewrite);
        return Optional.of(rewrite);
    }

    private static void requireIntact(Rewrite rewrite) throws Exception {
        Path kept = Path.of(rewrite.kept());
        if (!MoreFiles.asByteSource(kept).hash(Hashing.sha256()).toString().equals(rewrite.sha256())) {
            throw CommandFailure.failed(
                    kept + " is damaged or incomplete, so nothing is promoted",
                    "replace it by a whole copy, or move it away, and run this again");
        }
        try (FileChannel file = FileChannel.open(kept)) {
            forEachKept(kept, file, batch -> {});
        }
    }

    /** Throws if a batch is damaged. Leaves the channel open. */
    private static void forEachKept(Path file, FileChannel channel, CopiedLog.BatchAction action) throws Exception {
        var in = new BufferedInputStream(Channels.newInputStream(channel));
        int prefixBytes = Long.BYTES + Integer.BYTES;
        for (byte[] prefix = in.readNBytes(prefixBytes); prefix.length > 0; prefix = in.readNBytes(prefixBytes)) {
            int length =
                    prefix.length < prefixBytes ? 0 : ByteBuffer.wrap(prefix).getInt(Long.BYTES);
            ByteBuffer bytes = ByteBuffer.wrap(Bytes.concat(
                    prefix, in.readNBytes(Math.max(0, Math.min(length, RecordBatch.MAX_BYTES)))));
            Optional<Refusal> damage = RecordBatchValidator.validateCopy(bytes).refusal();
            if (damage.isPresent()) {
                throw CommandFailure.failed(
                        file + " is damaged: " + damage.get().message());
            }
            action.accept(RecordBatch.of(bytes));
        }
    }

    /** After an interruption it begins again, because the file has all batches that must follow the truncation. */
    private void rewrite(Topic topic, Rewrite rewrite) throws Exception {
        CopiedLog log = logOf(topic, rewrite.cut().partition());
        Path kept = Path.of(rewrite.kept());
        if (!Files.exists(kept)) {
            if (!isDone(log, rewrite)) {
                throw CommandFailure.of(
                        ErrorCode.NOT_FOUND,
                        "an interrupted promotion has left records of " + log.name() + " in " + kept
                                + ", which is not here",
                        "run this again on that machine, or copy the file to this one",
                        "if it is lost, so are the records from offset " + log.end()
                                + " on; promote the topic without them:  "
                                + ShellCommand.of("topic alter", topic.name())
                                        .with("--unset", TopicConfigs.MIRROR_SOURCE));
            }
            return;
        }
        requireIntact(rewrite);
        try (FileChannel file = FileChannel.open(kept, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            // A run whose terminal was lost may still be going on.
            if (file.tryLock() == null) {
                throw CommandFailure.failed(
                        "another promotion is appending " + kept, "wait for it, or end it and run this again");
            }
            if (!isDone(log, rewrite)) {
                // The node refuses if it has records beyond those that were saved.
                Workers.await(
                        copies.truncate(log.id(), fenceOf(topic), rewrite.point(), Math.min(log.end(), rewrite.end())));
                var appender = new Appender(log, fenceOf(topic), rewrite);
                forEachKept(kept, file, appender::add);
                appender.skipTo(rewrite.end());
                appender.flush();
            }
            Files.deleteIfExists(kept);
        }
    }

    private static boolean isDone(CopiedLog log, Rewrite rewrite) throws Exception {
        return log.end() == rewrite.end() && !hasRecordAt(log, rewrite.cut().offset());
    }

    private static boolean hasRecordAt(CopiedLog log, long offset) throws Exception {
        var found = new AtomicBoolean();
        log.forEachBatch(offset, Math.min(offset + 1, log.end()), batch -> found.set(true));
        return found.get();
    }

    /** Appends batches at their offsets, with gaps between them. */
    private static final class Appender {
        private final CopiedLog log;
        private final String mark;
        private final long start;
        private final List<ByteBuffer> batches = new ArrayList<>();
        private long bytes;
        private long next;

        Appender(CopiedLog log, String mark, Rewrite rewrite) {
            this.log = log;
            this.mark = mark;
            this.start = rewrite.start();
            this.next = rewrite.point();
        }

        void skipTo(long offset) throws Exception {
            while (next < offset) {
                long gapEnd = Math.min(offset, next + Integer.MAX_VALUE);
                add(RecordBatch.of(EmptyBatch.spanning(next, gapEnd, RecordBatch.NO_LEADER_EPOCH)));
                if (gapEnd < offset) {
                    flush(); // Each such gap takes a segment until it is trimmed.
                }
            }
        }

        void add(RecordBatch batch) throws Exception {
            skipTo(batch.baseOffset());
            if (bytes + batch.sizeInBytes() > MAX_REQUEST_BYTES || batches.size() == MAX_REQUEST_BATCHES) {
                flush();
            }
            batches.add(batch.buffer());
            bytes += batch.sizeInBytes();
            next = batch.nextOffset();
        }

        void flush() throws Exception {
            try {
                Workers.await(log.copies().append(log.id(), mark, List.copyOf(batches), Math.min(start, next)));
            } catch (RaftlogException e) {
                // The retry of a successful request is refused.
                if (e.code() != ErrorCode.COPY_REFUSED || log.end() != next) {
                    throw e;
                }
                Workers.await(log.copies().append(log.id(), mark, List.of(), Math.min(start, next)));
            }
            batches.clear();
            bytes = 0;
        }
    }

    /** A mirror that was killed may have stored the moment, and not committed its offsets. */
    private void resetGroups() throws Exception {
        Map<String, List<CommittedOffset>> offsets = new TreeMap<>();
        bases.forEach((topicId, base) -> {
            for (int number = 0; number < base.partitions().size(); number++) {
                var id = new PartitionId(topicId, number);
                base.partition(number)
                        .offsets()
                        .forEach((group, at) -> offsets.computeIfAbsent(group, first -> new ArrayList<>())
                                .add(new CommittedOffset(id, at.offset(), at.metadata())));
            }
        });
        var refusals = new Refusals();
        refusals.attemptAll(
                List.copyOf(offsets.keySet()),
                GroupSync::label,
                group -> GroupSync.committed(copies, group)
                        .thenCompose(actual -> GroupSync.commit(
                                copies,
                                group,
                                /* queue= */ false,
                                offsets.getOrDefault(group, List.of()).stream()
                                        .filter(wanted -> !wanted.equals(actual.get(wanted.partition())))
                                        .toList()))
                        .thenApply(done -> true));
        refusals.throwIfAny(
                "nothing is promoted, because these groups cannot return to the moment",
                "stop their members, and run this again");
    }

    /** An unavailable partition is promoted without an offset. */
    private Map<String, Optional<Promoted>> promoted(Map<PartitionId, Rewrite> rewrites) throws Exception {
        Map<PartitionId, MirrorReport> reports = Workers.await(MirrorStatus.reports(admin));
        Map<PartitionId, Long> equalBelow = new ConcurrentHashMap<>();
        Workers.await(Futures.inBatches(
                topics.stream().flatMap(ForcedPromotion::partitionsOf).toList(),
                MAX_IN_FLIGHT,
                id -> copies.endOffset(id)
                        .orTimeout(END_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .handle((end, unavailable) -> end != null && equalBelow.put(id, end) == null)));
        rewrites.forEach((id, rewrite) -> equalBelow.put(id, rewrite.cut().offset()));
        Map<String, Optional<Promoted>> promoted = new LinkedHashMap<>();
        for (Topic topic : topics) {
            // A partition that has stopped, or was never checked, may differ from its source anywhere.
            List<Long> offsets = partitionsOf(topic)
                    .map(id -> reports.containsKey(id) && !reports.get(id).stopped()
                            ? equalBelow.getOrDefault(id, Promoted.UNKNOWN)
                            : Promoted.UNKNOWN)
                    .toList();
            promoted.put(
                    topic.name(), Optional.of(new Promoted(MirrorMarks.withoutSuffix(topic), clock.millis(), offsets)));
        }
        return promoted;
    }

    private static Stream<PartitionId> partitionsOf(Topic topic) {
        return topic.partitions().stream().map(partition -> new PartitionId(topic.id(), partition.partition()));
    }
}
