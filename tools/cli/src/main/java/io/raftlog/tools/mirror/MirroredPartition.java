package io.raftlog.tools.mirror;

import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.Units;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A partition as the rounds of a {@link Mirror} see it: the source's offsets, and since when the target has had them.
 *
 * <p>Confined to the mirror's thread.
 */
final class MirroredPartition {
    /** A partition that fails for this long is in trouble. */
    private static final Duration FAILURE_TIMEOUT = Duration.ofSeconds(10);

    /** So is one that waits for a transaction for longer than Kafka's default timeout of those. */
    private static final Duration TRANSACTION_TIMEOUT = Duration.ofMinutes(1);

    private final PartitionMirror.Context context;
    private final PartitionMirror mirror;
    private final PartitionId id;
    private final boolean isLive;
    private final long addedMs;
    private final ToLongFunction<PartitionId> trimLimit;
    private TopicPlan plan;
    private Source.Range range;
    private long rangeMs;
    private boolean isAvailable = true;
    private long syncedMs;

    /** The oldest end offset that the copy has not reached, and the time at which the source had it. */
    private long pendingEnd;

    private long pendingMs;

    /** The target's end offset before the source's was read. */
    private long targetEnd;

    private boolean wasAhead;

    /** When the copy last advanced, or lacked nothing, and up to which offset. */
    private long advancedMs;

    private long advancedTo;

    /**
     * @param last the report of an earlier mirror
     * @param trimLimit see {@link Moments#trimLimit}
     */
    MirroredPartition(
            PartitionMirror.Context context,
            TopicPlan plan,
            int number,
            Source.Range range,
            long rangeMs,
            Optional<MirrorReport> last,
            boolean isLive,
            ToLongFunction<PartitionId> trimLimit) {
        this.context = context;
        this.trimLimit = trimLimit;
        this.advancedMs = rangeMs;
        this.plan = plan;
        this.id = plan.id(number);
        this.isLive = isLive;
        this.range = range;
        this.rangeMs = rangeMs;
        this.addedMs = rangeMs;
        this.pendingEnd = range.end();
        this.pendingMs = rangeMs;
        this.syncedMs = last.map(MirrorReport::syncedMs).orElse(0L);
        boolean writable = plan.action() != TopicPlan.Action.CHECK;
        this.mirror = new PartitionMirror(
                context, new TopicPartition(plan.name(), number), id, plan.mark(), writable, facts());
    }

    PartitionId id() {
        return id;
    }

    PartitionMirror mirror() {
        return mirror;
    }

    /** Whether the plan is about the same two topics. Either may have been deleted and created again. */
    boolean isOf(TopicPlan other) {
        return other.copy().id().equals(id.topicId()) && other.mark().equals(plan.mark());
    }

    /** Whether offsets that were read at this time are about this partition, and not an earlier one of its name. */
    boolean existedAt(long timeMs) {
        return addedMs <= timeMs;
    }

    boolean isStopped() {
        return mirror.status().stopped();
    }

    /** Whether the copy has stopped advancing for a known reason, so that others should not wait for it. */
    boolean isInTrouble() {
        long stalledMs = context.clock().millis() - advancedMs;
        return isStopped()
                || !isAvailable
                || (stalledMs > FAILURE_TIMEOUT.toMillis()
                        && !mirror.status().problem().isEmpty())
                || (stalledMs > TRANSACTION_TIMEOUT.toMillis() && hasCopied(range.stable()));
    }

    boolean hasSeenTransactions() {
        return mirror.hasSeenTransactions();
    }

    long skippedTo() {
        return mirror.skippedTo();
    }

    boolean isCompacted() {
        return plan.settings().isCompacted();
    }

    /** The name on the target. */
    TopicPartition name() {
        return new TopicPartition(plan.name(), id.partition());
    }

    String mark() {
        return plan.mark();
    }

    boolean hasCopied(long offset) {
        return mirror.status().copied() >= offset;
    }

    long end() {
        return mirror.status().end();
    }

    private PartitionMirror.Facts facts() {
        return new PartitionMirror.Facts(
                range.start(),
                syncedMs,
                plan.copy().createdAt().map(Instant::toEpochMilli).orElse(0L),
                plan.settings().isCompacted(),
                isLive ? Long.parseLong(plan.settings().effective("delete.retention.ms")) : Long.MAX_VALUE,
                trimLimit.applyAsLong(id));
    }

    /** Call this before the source's offsets are read. */
    void beforeRange() {
        targetEnd = mirror.status().end();
    }

    /** @param newRange null if the source's partition is unavailable */
    void observe(TopicPlan newPlan, Source.@Nullable Range newRange, long timeMs) {
        plan = newPlan;
        isAvailable = newRange != null;
        if (newRange == null) {
            return;
        }
        advance();
        range = newRange;
        rangeMs = timeMs;
        if (pendingMs <= syncedMs) {
            pendingEnd = range.end();
            pendingMs = timeMs;
        }
        // One lower end offset may come from a deposed leader.
        boolean isAhead = targetEnd > range.end();
        if (isAhead && wasAhead) {
            String reason = PartitionMirror.stoppedAt(
                    range.end(), "the source ends there, and the target at offset " + targetEnd, mirror.wayOut());
            context.loop().execute(() -> mirror.stop(reason));
        }
        wasAhead = isAhead;
        publish();
    }

    /** Notes the end offsets that the copy has reached. */
    void advance() {
        if (hasCopied(range.end()) || mirror.status().copied() != advancedTo) {
            advancedMs = context.clock().millis();
            advancedTo = mirror.status().copied();
        }
        long reachedMs = isStopped() ? 0 : hasCopied(range.end()) ? rangeMs : hasCopied(pendingEnd) ? pendingMs : 0;
        if (reachedMs > syncedMs) {
            syncedMs = reachedMs;
            publish();
        }
    }

    private void publish() {
        PartitionMirror.Facts facts = facts();
        context.loop().execute(() -> mirror.update(facts));
    }

    /**
     * What lags behind the records.
     *
     * @param sinceMs the target has it as the source had it at this time
     */
    record Delay(String what, long sinceMs) {}

    /** @param failure why the last round has failed; empty if it has not */
    MirrorReport report(String failure, Optional<Delay> delay) {
        PartitionMirror.Status status = mirror.status();
        long copied = Math.min(range.end(), Math.max(range.start(), status.end()));
        String problem = "";
        if (status.stopped()) {
            problem = status.problem();
        } else if (!failure.isEmpty() || !isAvailable) {
            problem = "is delayed: " + (failure.isEmpty() ? "it has no leader on the source" : failure);
        } else if (pendingMs > syncedMs && pendingMs < rangeMs) {
            problem = copied == range.stable() && copied < range.end()
                    ? "waits for a transaction that is open on the source since offset " + copied
                    : status.problem();
        }
        if (problem.isEmpty() && delay.isPresent() && hasCopied(pendingEnd)) {
            problem = "is delayed: " + delay.get().what() + " "
                    + Units.duration(Duration.ofMillis(
                            context.clock().millis() - delay.get().sinceMs())) + " old";
        }
        return new MirrorReport(
                plan.mark(),
                range.end(),
                status.stopped() ? Math.max(0, status.end()) : copied,
                context.clock().millis(),
                Math.min(syncedMs, delay.map(Delay::sinceMs).orElse(syncedMs)),
                status.stopped(),
                problem);
    }
}
