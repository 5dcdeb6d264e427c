package io.raftlog.tools.mirror;

import io.raftlog.client.admin.Copies;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies one partition. Its position is the target's end offset, so it keeps no state of its own, and the target refuses an
 * append that another mirror has made obsolete. After a start, and after any failure, it begins again:
 *
 * <pre>
 * read the target's offsets -> read its {@link Tail} -> compare that with the source -> append
 * </pre>
 *
 * <p>Confined to the thread of its {@link Copier}, except for {@link #status}.
 */
final class PartitionMirror {
    /** What all partitions of a mirror share. */
    record Context(
            Copies target,
            Executor loop,
            InstantSource clock,
            Semaphore tailReads,
            Mirror.Options options,
            Mirror.Listener listener) {}

    /**
     * What the mirror knows about the source's partition. Times are in milliseconds since 1970.
     *
     * @param start the log start offset
     * @param syncedMs the target has every record that the source had at this time; 0 during the first copy
     * @param createdMs when the topic was created on the target
     * @param deleteRetentionMs how long the source keeps a tombstone at least
     * @param trimLimit the target keeps the records from this offset on, even if the source has deleted them
     */
    record Facts(
            long start, long syncedMs, long createdMs, boolean compacted, long deleteRetentionMs, long trimLimit) {}

    /**
     * @param end the target's end offset; -1 until it is known
     * @param copied the target is known to match the source below this offset; -1 until then
     * @param problem why the partition is stopped, or the latest failure; empty if there is none
     */
    record Status(long end, long copied, boolean stopped, String problem) {}

    private static final int MAX_REQUEST_BATCHES = 1_000;
    private static final int MAX_REQUEST_BYTES = 1 << 20;

    /** Each 2³¹ offsets take a segment on the target, so a request with more would time out. */
    private static final long MAX_REQUEST_OFFSETS = 32L << 31;

    private static final long MIN_BACKOFF_MS = 25;
    private static final long MAX_BACKOFF_MS = 1_000;

    /** A failure is forgotten after this time without another. */
    private static final long FAILURE_TIMEOUT_MS = 5_000;

    /** A first copy may take this long, however briefly its source keeps tombstones. A consumer could not be faster. */
    private static final long FIRST_COPY_GRACE_MS = 60_000;

    private static final long UNKNOWN = -1;

    private final Context context;
    private final TopicPartition name;
    private final PartitionId id;
    private final String source;
    private final boolean writable;
    private final Deque<RecordBatch> queue = new ArrayDeque<>();
    private Facts facts;

    /** The target's offsets; {@code end} is unknown until they are read. */
    private long start;

    private long end = UNKNOWN;

    /** The next offset to fetch; unknown until the tail is read. */
    private long position = UNKNOWN;

    /** The end offset that the target will have after the queue. Offsets without a batch become gaps. */
    private long queuedEnd;

    /** Present until the source has matched it. */
    private @Nullable Tail tail;

    /** Why the partition stops once its queue is appended. */
    private String stopReason = "";

    /** When this object began to fill an empty partition; 0 if it found records. */
    private long firstCopyMs = UNKNOWN;

    private boolean inFlight;
    private boolean validates;
    private boolean warnedOfTombstones;
    private long queuedBytes;
    private long inFlightBytes;
    private long backoffMs;
    private long failedMs;
    private volatile boolean hasSeenTransactions;
    private volatile long skippedTo;
    private volatile Status status = new Status(UNKNOWN, UNKNOWN, false, "");

    /**
     * @param name the partition's name on the target
     * @param source the topic's {@code mirror.source}
     * @param writable false to only check that the target has the source's records
     */
    PartitionMirror(
            Context context, TopicPartition name, PartitionId id, String source, boolean writable, Facts facts) {
        this.context = context;
        this.name = name;
        this.id = id;
        this.source = source;
        this.writable = writable;
        this.facts = facts;
    }

    Status status() {
        return status;
    }

    /** Whether a marker or a batch of a transaction was fetched. Thread-safe. */
    boolean hasSeenTransactions() {
        return hasSeenTransactions;
    }

    /** The end of the last offsets that the source had deleted before they were copied; 0 if there were none. Thread-safe. */
    long skippedTo() {
        return skippedTo;
    }

    /** The offset to fetch now; empty while the partition cannot take more records. */
    OptionalLong position() {
        return position == UNKNOWN || !stopReason.isEmpty() || queuedBytes >= MAX_REQUEST_BYTES
                ? OptionalLong.empty()
                : OptionalLong.of(position);
    }

    long bufferedBytes() {
        return queuedBytes + inFlightBytes;
    }

    /** Sends the next request to the target, if one is due. */
    void tick(long nowMs) {
        if (inFlight || status.stopped() || Math.abs(nowMs - failedMs) < backoffMs) {
            return;
        }
        if (backoffMs > 0 && Math.abs(nowMs - failedMs) > FAILURE_TIMEOUT_MS) {
            backoffMs = 0;
            status = new Status(status.end(), status.copied(), false, "");
        }
        if (end == UNKNOWN) {
            readOffsets();
        } else if (position == UNKNOWN) {
            readTail();
        } else if (end < queuedEnd || start < trimOffset(end)) {
            append();
        } else if (!stopReason.isEmpty()) {
            stopUnlessOvertaken();
        }
    }

    /** Another mirror may have copied the offsets at which this one would stop, so the target's end offset is read again. */
    private void stopUnlessOvertaken() {
        if (!writable) {
            stop(stopReason); // Only producers move this end offset.
            return;
        }
        send(context.target().endOffset(id), actual -> {
            if (actual == end) {
                stop(stopReason);
            } else {
                forget();
            }
        });
    }

    void stop(String reason) {
        if (!status.stopped()) {
            forget();
            status = new Status(status.end(), status.copied(), true, reason);
            context.listener().warn(name + " " + reason);
        }
    }

    void update(Facts newer) {
        facts = newer;
        if (position != UNKNOWN && stopReason.isEmpty()) {
            skipDeleted();
        }
    }

    /** Begins again after a backoff. */
    void fail(String reason) {
        if (!status.stopped()) {
            forget();
            failedMs = context.clock().millis();
            backoffMs = Math.min(MAX_BACKOFF_MS, Math.max(MIN_BACKOFF_MS, 2 * backoffMs));
            status = new Status(status.end(), status.copied(), false, "is delayed: " + reason);
        }
    }

    private void forget() {
        end = UNKNOWN;
        position = UNKNOWN;
        tail = null;
        stopReason = "";
        queue.clear();
        queuedBytes = 0;
    }

    private <T> void send(CompletableFuture<T> request, Consumer<T> onSuccess) {
        inFlight = true;
        request.whenCompleteAsync(
                (result, thrown) -> {
                    inFlight = false;
                    inFlightBytes = 0;
                    if (thrown != null) {
                        Throwable cause = Futures.cause(thrown);
                        // The target does not say which batch it has refused, so the next attempt looks for it.
                        validates |= cause instanceof RaftlogException refused && isInvalidBatch(refused.code());
                        fail(String.valueOf(cause.getMessage()));
                    } else if (!status.stopped()) {
                        onSuccess.accept(result);
                    }
                },
                context.loop());
    }

    private static boolean isInvalidBatch(ErrorCode code) {
        return code == ErrorCode.INVALID_RECORD
                || code == ErrorCode.CORRUPT_BATCH
                || code == ErrorCode.RECORD_TOO_LARGE;
    }

    private void readOffsets() {
        Copies target = context.target();
        send(
                target.firstOffset(id)
                        .thenCompose(first -> target.endOffset(id).thenApply(last -> List.of(first, last))),
                offsets -> {
                    start = offsets.get(0);
                    end = offsets.get(1);
                    status = new Status(end, status.copied(), false, status.problem());
                });
    }

    private void readTail() {
        if (!context.tailReads().tryAcquire()) {
            return;
        }
        send(
                Tail.read(context.target(), id, start, end)
                        .whenComplete((found, failure) -> context.tailReads().release()),
                found -> {
                    if (end == UNKNOWN) {
                        return;
                    }
                    if (firstCopyMs == UNKNOWN) {
                        firstCopyMs = found.isEmptyLog() ? context.clock().millis() : 0;
                    }
                    tail = found;
                    position = found.from();
                    queuedEnd = end;
                    skipDeleted();
                });
    }

    /** Moves past the offsets that the source has deleted, or stops if the target lacks them. */
    private void skipDeleted() {
        if (facts.start() > queuedEnd) {
            String deleted = "the source has deleted the offsets " + queuedEnd + " to " + (facts.start() - 1)
                    + " before they were copied";
            // A first copy ends as if it had begun later. Kafka Streams deletes what it has read from a repartition
            // topic.
            boolean isFirstCopy = firstCopyMs > 0 && facts.syncedMs() == 0;
            if (!isFirstCopy
                    && !name.topic().endsWith("-repartition")
                    && !context.options().acceptGap()) {
                stopAt(queuedEnd, deleted, "continue without them:  --accept-gap");
                return;
            }
            if (!isFirstCopy || queuedEnd > start) {
                context.listener().warn(name + ": " + deleted);
            }
            queuedEnd = facts.start();
            skippedTo = queuedEnd;
        }
        if (tail != null) {
            tail.forgetBelow(facts.start());
        }
        advance(facts.start());
    }

    private void advance(long offset) {
        position = Math.max(position, offset);
        if (tail != null && position >= end) {
            tail = null;
            status = new Status(end, end, false, status.problem());
        }
    }

    /** Takes the result of a fetch, unless the position has changed since. */
    void fetched(long offset, List<Span> fetched) {
        if (isObsolete(offset)) {
            return;
        }
        List<Span> spans = BatchRewriter.merged(fetched);
        if (spans.stream()
                .anyMatch(span -> span instanceof Span.Gap
                        || (span instanceof Span.Records records
                                && records.batch().transactionTag() >= 0))) {
            hasSeenTransactions = true;
        }
        for (int i = 0; i < spans.size() && stopReason.isEmpty(); i++) {
            // Records that are compared or rewritten are decoded here, so they must be valid.
            Span span = validates || spans.get(i).baseOffset() < queuedEnd
                    ? spans.get(i).validated()
                    : spans.get(i);
            if (span.nextOffset() > position && matchesTail(span)) {
                if (span.nextOffset() > queuedEnd) {
                    enqueue(span);
                }
                advance(span.nextOffset());
            }
        }
    }

    private boolean isObsolete(long offset) {
        return offset != position;
    }

    private boolean matchesTail(Span span) {
        OptionalLong differs = tail == null ? OptionalLong.empty() : tail.compare(span, facts.compacted());
        differs.ifPresent(offset -> stopAt(offset, "the source and the target have different records there", wayOut()));
        return differs.isEmpty();
    }

    /** The way out for a target that has records which its source lacks. */
    String wayOut() {
        return context.options().existing() == Mirror.Existing.CHECK
                ? "back the topic up, and delete it so that it is copied again:  "
                        + ShellCommand.of("topic delete", name.topic())
                : "a mirror with --adopt saves the records that the source lacks to a file, and continues";
    }

    private void enqueue(Span span) {
        if (mayHaveMissedTombstone(span)) {
            String reason =
                    "the copy is older than the source's delete.retention.ms, so it may have missed a tombstone";
            if (!context.options().acceptGap()) {
                stopAt(queuedEnd, reason, wayOut() + "; or risk keeping deleted keys:  --accept-gap");
                return;
            }
            if (!warnedOfTombstones) {
                warnedOfTombstones = true;
                context.listener().warn(name + ": " + reason);
            }
        }
        if (span instanceof Span.Invalid invalid) {
            String reason = "the batch with offsets " + span.baseOffset() + " to " + (span.nextOffset() - 1)
                    + " is invalid: " + invalid.reason();
            if (!context.options().skipInvalidBatches()) {
                stopAt(queuedEnd, reason, "leave its offsets empty:  --skip-invalid-batches");
                return;
            }
            context.listener().warn(name + ": skipped " + reason);
        } else if (span instanceof Span.Records records) {
            for (Span part :
                    span.baseOffset() < queuedEnd ? BatchRewriter.from(queuedEnd, records.batch()) : List.of(span)) {
                if (!(part instanceof Span.Records copy)) {
                    enqueue(part);
                } else if (copy.batch().count() > 0 && stopReason.isEmpty()) {
                    queue.add(copy.batch());
                    queuedBytes += copy.batch().sizeInBytes();
                    queuedEnd = copy.nextOffset();
                }
            }
        }
        queuedEnd = stopReason.isEmpty() ? span.nextOffset() : queuedEnd;
    }

    /** Whether compaction has removed records before or in this span, one of which may have been an expired tombstone. */
    private boolean mayHaveMissedTombstone(Span span) {
        boolean isCompacted = span.baseOffset() > queuedEnd
                || (span instanceof Span.Records records
                        && records.batch().count() < records.batch().offsets());
        long completeMs =
                Math.max(facts.syncedMs(), firstCopyMs > 0 ? firstCopyMs + FIRST_COPY_GRACE_MS : facts.createdMs());
        return facts.compacted() && isCompacted && context.clock().millis() - completeMs > facts.deleteRetentionMs();
    }

    private void stopAt(long offset, String reason, String wayOut) {
        stopReason = stoppedAt(offset, reason, wayOut);
    }

    static String stoppedAt(long offset, String reason, String wayOut) {
        return "stopped at offset " + offset + ": " + reason + "; " + wayOut;
    }

    /** The log start offset that the target should have. A partition that may differ from its source keeps all it has. */
    private long trimOffset(long endOffset) {
        return tail == null && stopReason.isEmpty() && writable
                ? Math.min(Math.min(facts.start(), facts.trimLimit()), endOffset)
                : 0;
    }

    private void append() {
        if (!writable) {
            stop(stoppedAt(end, "the topic is no mirror, and lacks records of the source", wayOut()));
            return;
        }
        List<ByteBuffer> batches = new ArrayList<>();
        long next = end;
        while (next < queuedEnd && batches.size() < MAX_REQUEST_BATCHES && next - end < MAX_REQUEST_OFFSETS) {
            RecordBatch batch = queue.peek();
            long gapEnd = Math.min(batch == null ? queuedEnd : batch.baseOffset(), next + Integer.MAX_VALUE);
            if (batch == null || gapEnd > next) {
                batch = RecordBatch.of(EmptyBatch.spanning(next, gapEnd, RecordBatch.NO_LEADER_EPOCH));
            } else if (batches.isEmpty() || inFlightBytes + batch.sizeInBytes() <= MAX_REQUEST_BYTES) {
                queuedBytes -= queue.remove().sizeInBytes();
            } else {
                break;
            }
            batches.add(batch.buffer());
            inFlightBytes += batch.sizeInBytes();
            next = batch.nextOffset();
        }
        long newEnd = next;
        long newStart = Math.max(start, trimOffset(newEnd));
        long bytes = inFlightBytes;
        send(context.target().append(id, source, batches, newStart > start ? newStart : 0), appended -> {
            context.listener().onCopied(bytes);
            backoffMs = 0;
            status = new Status(newEnd, newEnd, false, "");
            if (end != UNKNOWN) {
                start = newStart;
                end = newEnd;
            }
        });
    }
}
