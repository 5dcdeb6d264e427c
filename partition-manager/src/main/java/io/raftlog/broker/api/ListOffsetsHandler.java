package io.raftlog.broker.api;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.EpochEnd;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Finds offsets by position, timestamp or leader epoch. Only the leader answers: a follower may lag.
 *
 * <p>Thread-safe.
 */
public final class ListOffsetsHandler {
    private static final TimedOffset NO_SUCH_RECORD = new TimedOffset(-1, -1);

    private final Routing routing;
    private final ServingGate gate;
    private final Duration timeout;
    private final Executor executor;

    /**
     * @param timeout how long a leader may take to confirm its leadership
     * @param executor reads the files
     */
    public ListOffsetsHandler(Routing routing, ServingGate gate, Duration timeout, Executor executor) {
        this.routing = routing;
        this.gate = gate;
        this.timeout = timeout;
        this.executor = executor;
    }

    /**
     * Offset and timestamp are -1 if no record is late enough. The timestamp is also -1 if the request was not by
     * timestamp.
     */
    public CompletableFuture<Answer<TimedOffset>> handle(PartitionId id, OffsetPosition position) {
        return asLeader(id, (partition, status) -> {
            if (position instanceof OffsetPosition.Earliest) {
                return CompletableFuture.completedFuture(Answer.of(new TimedOffset(status.logStartOffset(), -1)));
            }
            if (position instanceof OffsetPosition.Latest) {
                return confirmed(partition, Runnable::run, end -> Answer.of(new TimedOffset(end, -1)));
            }
            if (position instanceof OffsetPosition.LastStable) {
                return confirmed(
                        partition, Runnable::run, end -> Answer.of(new TimedOffset(partition.lastStableOffset(), -1)));
            }
            if (position instanceof OffsetPosition.AtTime at) {
                return search(partition, at.isolation(), () -> partition.offsetForTime(at.timestampMs()));
            }
            if (position instanceof OffsetPosition.LargestTimestamp largest) {
                return search(partition, largest.isolation(), partition::largestTimestamp);
            }
            throw new AssertionError(position);
        });
    }

    /** Where a leader epoch ends; empty if the epoch is negative or later than the leader's. */
    public CompletableFuture<Answer<Optional<EpochEnd>>> endOf(PartitionId id, int epoch) {
        return asLeader(
                id,
                (partition, status) -> confirmed(partition, Runnable::run, end -> {
                    int leaderEpoch = partition.leadingEpoch();
                    return leaderEpoch == 0
                            ? routing.notLeader(partition)
                            : Answer.of(partition.endOf(epoch, leaderEpoch));
                }));
    }

    private <T> CompletableFuture<Answer<T>> asLeader(
            PartitionId id, BiFunction<LocalPartition, PartitionReplica.Status, CompletableFuture<Answer<T>>> query) {
        Optional<Refusal> closed = gate.refusal();
        if (closed.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(closed.get()));
        }
        LocalPartition partition = routing.find(id).orElse(null);
        if (partition == null) {
            return routing.notHere(id);
        }
        return partition
                .status()
                .filter(PartitionReplica.Status::leader)
                .map(status -> query.apply(partition, status))
                .orElseGet(() -> CompletableFuture.completedFuture(routing.notLeader(partition)));
    }

    private CompletableFuture<Answer<TimedOffset>> search(
            LocalPartition partition, Isolation isolation, Supplier<Optional<TimedOffset>> search) {
        return confirmed(
                partition,
                executor,
                end -> Answer.of(search.get()
                        .filter(found -> isolation == Isolation.READ_UNCOMMITTED
                                || found.offset() < partition.lastStableOffset())
                        .orElse(NO_SUCH_RECORD)));
    }

    /**
     * Reads once a majority has confirmed the leadership, and all that was acknowledged is applied. Consumers move their
     * position by the answer: that of a deposed leader, or of one that is still catching up, would make them skip or repeat.
     *
     * @param read gets the high watermark, and runs on {@code reader}
     */
    private <T> CompletableFuture<Answer<T>> confirmed(
            LocalPartition partition, Executor reader, LongFunction<Answer<T>> read) {
        return partition
                .endOffset()
                .copy()
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .handleAsync(
                        (end, failure) -> {
                            if (end != null) {
                                return read.apply(end);
                            }
                            if (partition
                                    .status()
                                    .filter(PartitionReplica.Status::leader)
                                    .isEmpty()) {
                                return routing.notLeader(partition);
                            }
                            return Answer.refused(
                                    ErrorCode.READ_UNAVAILABLE,
                                    "the leader of " + routing.name(partition.id())
                                            + " could not confirm with a majority that it still leads: " + failure,
                                    "try again; see which nodes run: raftlog cluster health");
                        },
                        reader);
    }
}
