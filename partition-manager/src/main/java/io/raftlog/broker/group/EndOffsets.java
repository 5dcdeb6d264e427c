package io.raftlog.broker.group;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * End offsets of partitions. A leader is only asked if the last known value is too low, because an end offset never
 * falls. Concurrent callers share a query.
 *
 * <p>Thread-safe.
 */
public final class EndOffsets {
    private final LeaderQueries reads;
    private final Map<PartitionId, Long> known = new ConcurrentHashMap<>();
    private final Map<PartitionId, CompletableFuture<Answer<Long>>> asking = new ConcurrentHashMap<>();

    public EndOffsets(LeaderQueries reads) {
        this.reads = reads;
    }

    /** An end offset of at least {@code offset}. If it is lower, it is the current one. */
    CompletableFuture<Answer<Long>> reaching(PartitionId partition, long offset) {
        if (known.getOrDefault(partition, 0L) >= offset) {
            return CompletableFuture.completedFuture(Answer.of(known.getOrDefault(partition, 0L)));
        }
        CompletableFuture<Answer<Long>> underWay = asking.get(partition);
        if (underWay == null) {
            return ask(partition);
        }
        // The running query may have been answered before the records up to this offset were written.
        return underWay.thenCompose(answer -> answer instanceof Answer.Given<Long> end && end.value() >= offset
                ? CompletableFuture.completedFuture(answer)
                : ask(partition));
    }

    private CompletableFuture<Answer<Long>> ask(PartitionId partition) {
        CompletableFuture<Answer<Long>> mine = new CompletableFuture<>();
        CompletableFuture<Answer<Long>> others = asking.putIfAbsent(partition, mine);
        if (others != null) {
            return others;
        }
        reads.offset(partition, new OffsetPosition.LastStable()).whenComplete((answer, failure) -> {
            asking.remove(partition, mine);
            if (answer instanceof Answer.Given<TimedOffset> end) {
                known.merge(partition, end.value().offset(), Math::max);
                mine.complete(Answer.of(end.value().offset()));
            } else if (answer instanceof Answer.Refused<TimedOffset> refused) {
                mine.complete(refused.as());
            } else {
                mine.completeExceptionally(failure);
            }
        });
        return mine;
    }
}
