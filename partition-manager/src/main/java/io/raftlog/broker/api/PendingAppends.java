package io.raftlog.broker.api;

import io.raftlog.broker.cluster.PartitionLeaders;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/**
 * Appends batches, and holds them for a short time while their partition has no leader. Then this replica appends them
 * as soon as it becomes leader, or their producer is told the new leader. Without this, the producer would try one node
 * after the other during the election, and lose time in its own backoff.
 *
 * <p>Thread-safe.
 */
public final class PendingAppends {

    /**
     * After a wait that ended without a leader, batches of that partition are refused at once for so long. A producer
     * that gives up then knows that its records were not written; for batches that still wait here, the outcome would
     * be unknown.
     */
    private static final Duration NO_PATIENCE = Duration.ofSeconds(30);

    /** How batches are appended to a partition. */
    interface Append {
        List<CompletableFuture<AppendResult>> to(LocalPartition partition, List<ByteBuffer> batches);
    }

    private final Routing routing;
    private final ByteBudget inFlight;
    private final PartitionLeaders leaders;
    private final Duration timeout;
    private final RequestTimer timer;
    private final Executor executor;
    private final Set<PartitionId> waitedForInVain = ConcurrentHashMap.newKeySet();
    /** For each partition with waiting batches: completes when the latest of them have been handed to the partition. */
    private final Map<PartitionId, CompletableFuture<List<CompletableFuture<AppendResult>>>> latest =
            new ConcurrentHashMap<>();

    /**
     * @param inFlight once half of it is used, nothing waits, so that partitions with a leader still get their share
     * @param timeout how long the first batches wait at most; those behind them do not wait longer
     * @param executor continues with batches that waited
     */
    public PendingAppends(
            Routing routing,
            PartitionLeaders leaders,
            ByteBudget inFlight,
            Duration timeout,
            RequestTimer timer,
            Executor executor) {
        this.routing = routing;
        this.inFlight = inFlight;
        this.leaders = leaders;
        this.timeout = timeout;
        this.timer = timer;
        this.executor = executor;
    }

    /**
     * As {@link LocalPartition#append}. While batches of a partition wait, later ones queue behind them: a batch
     * that overtook one of its producer would be refused as out of sequence, and Kafka's client then aborts the
     * transaction.
     *
     * <p>Batches without sequence numbers do not wait. If their producer lost the connection meanwhile and sent them
     * again, they would be appended twice.
     */
    List<CompletableFuture<AppendResult>> append(LocalPartition partition, List<ByteBuffer> batches, Append append) {
        boolean inSequence =
                batches.stream().noneMatch(batch -> RecordBatch.of(batch).producerId() == RecordBatch.NO_PRODUCER_ID);
        if (!inSequence) {
            return append.to(partition, batches);
        }
        if (latest.containsKey(partition.id())) {
            return inFlight.isHalfTaken() && !isWritable(partition)
                    ? Collections.nCopies(batches.size(), CompletableFuture.completedFuture(noRoom(partition)))
                    : appendInTurn(partition, batches, append, CompletableFuture.completedFuture(null));
        }
        List<CompletableFuture<AppendResult>> results = append.to(partition, batches);
        return allFoundNoLeader(results) && !waitedForInVain.contains(partition.id()) && mayWait(partition)
                ? appendInTurn(partition, batches, append, awaitLeader(partition))
                : results;
    }

    /** @param leader awaited if no other batches of the partition wait */
    private List<CompletableFuture<AppendResult>> appendInTurn(
            LocalPartition partition, List<ByteBuffer> batches, Append append, CompletableFuture<Void> leader) {
        CompletableFuture<List<CompletableFuture<AppendResult>>> appended = latest.compute(
                partition.id(),
                (id, before) -> (before == null ? leader : before)
                        .handleAsync((done, failure) -> append.to(partition, batches), executor));
        appended.whenComplete((done, failure) -> latest.remove(partition.id(), appended));
        return IntStream.range(0, batches.size())
                .mapToObj(i -> appended.thenCompose(results -> results.get(i)))
                .toList();
    }

    private static AppendResult noRoom(LocalPartition partition) {
        return new AppendResult.Refused(Refusal.of(
                ErrorCode.NOT_LEADER,
                "this node does not lead partition " + partition.id() + ", and no more batches may wait for a leader"));
    }

    private static boolean isWritable(LocalPartition partition) {
        return partition.status().filter(PartitionReplica.Status::writable).isPresent();
    }

    private boolean mayWait(LocalPartition partition) {
        return !inFlight.isHalfTaken() && routing.isLeaderless(partition);
    }

    /** Completes when the partition has a leader, or when its batches may wait no longer. */
    private CompletableFuture<Void> awaitLeader(LocalPartition partition) {
        return leaders.await(partition, () -> isWritable(partition) || !mayWait(partition), timeout)
                .thenAccept(inTime -> {
                    if (!inTime && waitedForInVain.add(partition.id())) {
                        timer.after(NO_PATIENCE, () -> waitedForInVain.remove(partition.id()));
                    }
                });
    }

    private static boolean allFoundNoLeader(List<CompletableFuture<AppendResult>> results) {
        return !results.isEmpty()
                && results.stream()
                        .allMatch(result -> result.isDone()
                                && !result.isCompletedExceptionally()
                                && result.join() instanceof AppendResult.Refused refused
                                && refused.refusal().code() == ErrorCode.NOT_LEADER);
    }
}
