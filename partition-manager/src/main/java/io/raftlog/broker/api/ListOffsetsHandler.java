package io.raftlog.broker.api;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.ActiveProducer;
import io.raftlog.partition.EpochEnd;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.LatestTransaction;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.partition.RemoteStatus;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Finds offsets by position, timestamp or leader epoch. Only the leader responds, because a follower may lag.
 *
 * <p>Thread-safe.
 */
public final class ListOffsetsHandler {
    private static final TimedOffset NO_SUCH_RECORD = new TimedOffset(-1, -1);

    /**
     * The longest time that an offset search may wait in the queue. After that it fails without running, so that
     * searches whose clients have given up do not pile up.
     */
    static final Duration MAX_QUEUE_TIME = Duration.ofSeconds(10);

    /**
     * The point at which a client's log diverges from the leader's log, together with the leader's current offsets.
     *
     * @param end the latest epoch that both logs may share, and its end in the leader's log
     */
    public record Divergence(EpochEnd end, long logStartOffset, long lastStableOffset, long highWatermark) {}

    private final Routing routing;
    private final Duration timeout;
    private final KeyedExecutor searches;
    private final LongSupplier nanoTime;

    /**
     * @param timeout how long a leader may take to confirm its leadership
     * @param bulk the executor that reads and decompresses batches
     */
    public ListOffsetsHandler(Routing routing, Duration timeout, Executor bulk, LongSupplier nanoTime) {
        this.routing = routing;
        this.timeout = timeout;
        this.searches = new KeyedExecutor(bulk);
        this.nanoTime = nanoTime;
    }

    /**
     * Finds the offset at a position. If a search by time finds no record, offset and timestamp are -1. For other
     * positions the timestamp is always -1.
     */
    public CompletableFuture<TimedOffset> handle(PartitionId id, OffsetPosition position) {
        return asLeader(id, (partition, status) -> {
            if (position instanceof OffsetPosition.Earliest) {
                return routing.read(
                        id,
                        () -> {
                            partition.requireLogStart();
                            return at(partition.status().orElse(status).logStartOffset());
                        },
                        searches.executor());
            }
            if (position instanceof OffsetPosition.EarliestLocal) {
                return at(Math.max(
                        status.logStartOffset(), partition.remoteStatus().localStartOffset()));
            }
            if (position instanceof OffsetPosition.LatestTiered) {
                return at(partition.remoteStatus().remoteEndOffset() - 1);
            }
            if (position instanceof OffsetPosition.EarliestPendingUpload) {
                RemoteStatus remote = partition.remoteStatus();
                return at(remote.tiered() ? Math.max(status.logStartOffset(), remote.remoteEndOffset()) : -1);
            }
            if (position instanceof OffsetPosition.Latest) {
                return confirmed(partition, end -> new TimedOffset(end, -1));
            }
            if (position instanceof OffsetPosition.LastStable) {
                return confirmed(partition, end -> new TimedOffset(partition.lastStableOffset(), -1));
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

    private static CompletableFuture<TimedOffset> at(long offset) {
        return CompletableFuture.completedFuture(new TimedOffset(offset, -1));
    }

    /** See {@link LocalPartition#remoteTimestampNear}. Any replica can tell. */
    OptionalLong remoteTimestampNear(PartitionId id, long offset) {
        return routing.find(id)
                .map(partition -> partition.remoteTimestampNear(offset))
                .orElse(OptionalLong.empty());
    }

    /** Returns the first offset of each open transaction, by producer id. Throws if the replica is gone. */
    public Map<Long, Long> openTransactions(PartitionId id) {
        Map<Long, Long> open = new HashMap<>();
        for (ActiveProducer producer :
                routing.find(id).orElseThrow(() -> routing.notLeader(id)).producers(0)) {
            LatestTransaction transaction = producer.transaction();
            if (transaction != null && transaction.open()) {
                open.put(producer.id(), transaction.firstOffset());
            }
        }
        return open;
    }

    /** Returns the end offset of a leader epoch; empty if the epoch is negative or newer than the leader's. */
    public CompletableFuture<Optional<EpochEnd>> endOf(PartitionId id, int epoch) {
        return asLeader(
                id,
                (partition, status) -> confirmed(partition, end -> {
                    int leaderEpoch = partition.leadingEpoch();
                    if (leaderEpoch == 0) {
                        throw routing.notLeader(id);
                    }
                    return partition.endOf(epoch, leaderEpoch);
                }));
    }

    /**
     * Compares a client's log with the leader's (KIP-595). Fails with OFFSET_OUT_OF_RANGE if the leader does not know
     * the epoch, or has deleted the offset.
     *
     * @param lastEpoch the leader epoch of the client's last record
     * @param nextOffset the offset after that record
     * @return empty if the leader's log has the client's last record
     */
    public CompletableFuture<Optional<Divergence>> divergence(PartitionId id, int lastEpoch, long nextOffset) {
        return endOf(id, lastEpoch).thenApply(found -> {
            LocalPartition partition = routing.find(id).orElseThrow(() -> routing.notLeader(id));
            PartitionReplica.Status status = partition.status().orElseThrow(() -> routing.notLeader(id));
            if (found.isEmpty() || nextOffset < status.logStartOffset()) {
                throw new RequestException(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        routing.name(id) + " has no offset " + nextOffset + " after epoch " + lastEpoch,
                        "");
            }
            return found.filter(end -> end.epoch() < lastEpoch || end.endOffset() < nextOffset)
                    .map(end -> new Divergence(
                            end,
                            status.logStartOffset(),
                            Math.min(status.highWatermark(), partition.lastStableOffset()),
                            status.highWatermark()));
        });
    }

    /**
     * Returns the leader epoch of an offset that {@link #handle} has found. For an end offset this is the current
     * epoch; otherwise it is the epoch of the record. Empty if this node no longer leads.
     */
    public Optional<Integer> epochOf(PartitionId id, OffsetPosition position, long offset) {
        boolean isEnd = position instanceof OffsetPosition.Latest || position instanceof OffsetPosition.LastStable;
        return routing.find(id)
                .flatMap(partition -> Optional.of(partition.leadingEpoch())
                        .filter(epoch -> epoch != 0)
                        .map(epoch -> isEnd ? epoch : partition.epochAt(offset, epoch)));
    }

    private <T> CompletableFuture<T> asLeader(
            PartitionId id, BiFunction<LocalPartition, PartitionReplica.Status, CompletableFuture<T>> query) {
        return routing.withReplica(
                id,
                partition -> partition
                        .status()
                        .filter(PartitionReplica.Status::leader)
                        .map(status -> query.apply(partition, status))
                        .orElseGet(() -> routing.notLeader(id).toFuture()));
    }

    private CompletableFuture<TimedOffset> search(
            LocalPartition partition, Isolation isolation, Supplier<Optional<TimedOffset>> search) {
        return confirmed(partition, end -> end)
                .thenCompose(end -> scan(
                        partition.id(),
                        () -> search.get()
                                .filter(found -> isolation == Isolation.READ_UNCOMMITTED
                                        || found.offset() < partition.lastStableOffset())
                                .orElse(NO_SUCH_RECORD)));
    }

    /**
     * Runs a task that decompresses stored batches. Partitions are served round-robin, so that the searches of one
     * partition do not delay those of others.
     */
    <T> CompletableFuture<T> scan(PartitionId id, Supplier<T> task) {
        long queuedNanos = nanoTime.getAsLong();
        return searches.supply(id, () -> {
                    if (nanoTime.getAsLong() - queuedNanos > MAX_QUEUE_TIME.toNanos()) {
                        throw new RequestException(
                                ErrorCode.READ_UNAVAILABLE,
                                "too many searches by time are waiting for " + routing.name(id),
                                "try again shortly");
                    }
                    return routing.read(id, () -> CompletableFuture.completedFuture(task.get()), searches.executor());
                })
                .thenCompose(Function.identity());
    }

    /**
     * Performs a linearizable read: waits until a quorum has confirmed the leadership and every acknowledged entry is
     * applied. Consumers seek to the result, so a stale value would make them skip or repeat records.
     *
     * @param read computes the result from the high watermark
     */
    private <T> CompletableFuture<T> confirmed(LocalPartition partition, LongFunction<T> read) {
        return partition
                .endOffset()
                .copy()
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .handle((end, failure) -> {
                    if (end != null) {
                        return read.apply(end);
                    }
                    if (partition
                            .status()
                            .filter(PartitionReplica.Status::leader)
                            .isEmpty()) {
                        throw routing.notLeader(partition.id());
                    }
                    throw new RequestException(
                            ErrorCode.READ_UNAVAILABLE,
                            "the leader of " + routing.name(partition.id())
                                    + " could not confirm with a majority that it still leads: " + failure,
                            "try again; see which nodes run: raftlog cluster health");
                });
    }
}
