package io.raftlog.broker.storage;

import io.raftlog.log.CleaningStoppedException;
import io.raftlog.log.CompactionPolicy;
import io.raftlog.log.LogClosedException;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LogMaintainer;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts this node's replicas one at a time: overdue replicas first, then those with the highest dirty ratio.
 *
 * <p>Confined to one thread.
 */
final class CompactionScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(CompactionScheduler.class);
    /**
     * How often to check again when records are overdue for compaction, but must be kept because the Raft log still
     * refers to them.
     */
    private static final Duration RELEASE_POLL_INTERVAL = Duration.ofSeconds(1);

    private static final Comparator<Candidate> BY_URGENCY = Comparator.comparing(
                    (Candidate candidate) -> candidate.work().overdue())
            .thenComparingDouble(candidate -> candidate.work().dirtyRatio());

    private record Candidate(String name, PartitionId id, LogMaintainer maintainer, CompactionPolicy.Work work) {}

    private final Function<PartitionId, Optional<LogMaintainer>> maintainers;
    private final Supplier<LogCleaner> newCleaner;
    private final Duration backoff;
    private final InstantSource clock;
    /** Replicas whose compaction failed, and when to try again. */
    private final Map<PartitionId, Long> failedUntilMs = new HashMap<>();
    /** Whether the last pass found overdue records that the Raft log still refers to. */
    private boolean waiting;
    /** The cleaner is created lazily, because it allocates a large buffer. */
    private @Nullable LogCleaner cleaner;

    /**
     * @param maintainers finds the maintainer of an open replica
     * @param backoff the delay when no replica needs compaction, and before a failed compaction is retried
     */
    CompactionScheduler(
            Function<PartitionId, Optional<LogMaintainer>> maintainers,
            Supplier<LogCleaner> newCleaner,
            Duration backoff,
            InstantSource clock) {
        this.maintainers = maintainers;
        this.newCleaner = newCleaner;
        this.backoff = backoff;
        this.clock = clock;
    }

    /** Compacts the most urgent replica. Returns the delay before the next pass. */
    Duration run(MetadataImage image) {
        long nowMs = clock.millis();
        failedUntilMs.values().removeIf(until -> until <= nowMs);
        waiting = false;
        Optional<Candidate> next = candidates(image, nowMs).stream().max(BY_URGENCY);
        next.ifPresent(candidate -> compact(candidate, nowMs));
        if (next.isPresent()) {
            return Duration.ZERO;
        }
        return waiting && backoff.compareTo(RELEASE_POLL_INTERVAL) > 0 ? RELEASE_POLL_INTERVAL : backoff;
    }

    private List<Candidate> candidates(MetadataImage image, long nowMs) {
        List<Candidate> candidates = new ArrayList<>();
        for (RegisteredTopic topic : image.topics().values()) {
            for (int partition = 0;
                    topic.isCompacted() && partition < topic.partitions().size();
                    partition++) {
                PartitionId id = topic.partitionId(partition);
                if (!failedUntilMs.containsKey(id)) {
                    candidate(topic.name() + "/" + partition, id, nowMs).ifPresent(candidates::add);
                }
            }
        }
        return candidates;
    }

    private Optional<Candidate> candidate(String name, PartitionId id, long nowMs) {
        try {
            LogMaintainer maintainer = maintainers.apply(id).orElse(null);
            if (maintainer == null) {
                return Optional.empty();
            }
            waiting |= maintainer.releaseForCompaction(nowMs);
            return maintainer
                    .compactionWork(nowMs)
                    .filter(CompactionPolicy.Work::due)
                    .map(work -> new Candidate(name, id, maintainer, work));
        } catch (IOException | RuntimeException e) {
            failed(name, id, nowMs, e);
            return Optional.empty();
        }
    }

    private void compact(Candidate candidate, long nowMs) {
        try {
            LogCleaner current = cleaner == null ? newCleaner.get() : cleaner;
            cleaner = current;
            candidate.maintainer().compact(current, candidate.work(), nowMs);
        } catch (IOException | RuntimeException e) {
            failed(candidate.name(), candidate.id(), nowMs, e);
        }
    }

    private void failed(String name, PartitionId id, long nowMs, Exception failure) {
        if (failure instanceof CleaningStoppedException || failure instanceof LogClosedException) {
            LOG.info("compaction of {} ended early: {}", name, failure.getMessage());
        } else {
            LOG.error("{} cannot be compacted; will try again in {} s", name, backoff.toSeconds(), failure);
        }
        failedUntilMs.put(id, nowMs + backoff.toMillis());
    }
}
