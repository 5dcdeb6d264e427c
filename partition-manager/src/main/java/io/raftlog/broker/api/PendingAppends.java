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
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Appends batches, and briefly holds them while their partition has no leader. They are appended if this replica wins
 * the election, and redirected otherwise. This saves the producer from trying one node after another, with a backoff
 * each time.
 *
 * <p>Thread-safe.
 */
public final class PendingAppends {

    /**
     * After a wait for a leader has timed out, batches for that partition fail immediately for this long. A producer
     * that gives up in this period then knows that its records were not written. If the batches waited instead, their
     * outcome would be unknown.
     */
    private static final Duration FAIL_FAST_PERIOD = Duration.ofSeconds(30);

    /** How batches are appended to a partition. */
    interface Append {
        List<CompletableFuture<AppendResult>> to(LocalPartition partition, List<ByteBuffer> batches);
    }

    private final Routing routing;
    private final InFlightLimit inFlight;
    private final PartitionLeaders leaders;
    private final Consumer<PartitionId> onNoLeader;
    private final Duration timeout;
    private final RequestTimer timer;
    private final Executor executor;
    private final Set<PartitionId> timedOutPartitions = ConcurrentHashMap.newKeySet();
    /**
     * One future for each partition with waiting batches. It completes when the last waiting batch has been passed to
     * the partition.
     */
    private final Map<PartitionId, CompletableFuture<List<CompletableFuture<AppendResult>>>> tails =
            new ConcurrentHashMap<>();

    /**
     * @param inFlight the budget for unacknowledged bytes. Once half of it is used, batches do not wait for a leader,
     *     so that the other half remains for partitions that have a leader
     * @param onNoLeader called if batches find no leader on this node, so that the partition's election gets priority
     * @param timeout how long a partition's first batches wait for a leader; batches queued behind them stop waiting at
     *     the same time
     * @param executor appends the batches that have waited
     */
    public PendingAppends(
            Routing routing,
            PartitionLeaders leaders,
            InFlightLimit inFlight,
            Consumer<PartitionId> onNoLeader,
            Duration timeout,
            RequestTimer timer,
            Executor executor) {
        this.routing = routing;
        this.inFlight = inFlight;
        this.leaders = leaders;
        this.onNoLeader = onNoLeader;
        this.timeout = timeout;
        this.timer = timer;
        this.executor = executor;
    }

    /**
     * Like {@link LocalPartition#append}, but waits for a leader if there is none. Later batches queue behind waiting
     * ones. A batch that overtook an earlier one would be refused as out of sequence, which makes Kafka's client abort
     * its transaction.
     *
     * <p>Batches without sequence numbers do not wait. If their producer lost the connection meanwhile and sent them
     * again, they would be appended twice.
     */
    List<CompletableFuture<AppendResult>> append(LocalPartition partition, List<ByteBuffer> batches, Append append) {
        boolean idempotent =
                batches.stream().noneMatch(batch -> RecordBatch.of(batch).producerId() == RecordBatch.NO_PRODUCER_ID);
        if (idempotent && tails.containsKey(partition.id())) {
            return inFlight.isHalfUsed() && !isWritable(partition)
                    ? Collections.nCopies(batches.size(), CompletableFuture.completedFuture(queueFull(partition)))
                    : enqueue(partition, batches, append, CompletableFuture.completedFuture(null));
        }
        List<CompletableFuture<AppendResult>> results = append.to(partition, batches);
        if (!allFoundNoLeader(results)) {
            return results;
        }
        onNoLeader.accept(partition.id());
        return idempotent && !timedOutPartitions.contains(partition.id()) && mayWait(partition)
                ? enqueue(partition, batches, append, awaitLeader(partition))
                : results;
    }

    /**
     * @param leader completes when the wait for a leader ends. It is ignored if earlier batches are queued: these
     *     batches then follow those
     */
    private List<CompletableFuture<AppendResult>> enqueue(
            LocalPartition partition, List<ByteBuffer> batches, Append append, CompletableFuture<Void> leader) {
        CompletableFuture<List<CompletableFuture<AppendResult>>> appended = tails.compute(
                partition.id(),
                (id, before) -> (before == null ? leader : before)
                        .handleAsync((done, failure) -> append.to(partition, batches), executor));
        appended.whenComplete((done, failure) -> tails.remove(partition.id(), appended));
        return IntStream.range(0, batches.size())
                .mapToObj(i -> appended.thenCompose(results -> results.get(i)))
                .toList();
    }

    private static AppendResult queueFull(LocalPartition partition) {
        return new AppendResult.Refused(Refusal.of(
                ErrorCode.NOT_LEADER,
                "this node does not lead partition " + partition.id() + ", and no more batches may wait for a leader"));
    }

    private static boolean isWritable(LocalPartition partition) {
        return partition.status().filter(PartitionReplica.Status::writable).isPresent();
    }

    private boolean mayWait(LocalPartition partition) {
        return !inFlight.isHalfUsed() && routing.isLeaderless(partition);
    }

    /** Completes when the partition has a leader, or when the wait for a leader is given up. */
    private CompletableFuture<Void> awaitLeader(LocalPartition partition) {
        return leaders.await(partition, () -> isWritable(partition) || !mayWait(partition), timeout)
                .thenAccept(inTime -> {
                    if (!inTime && timedOutPartitions.add(partition.id())) {
                        timer.after(FAIL_FAST_PERIOD, () -> timedOutPartitions.remove(partition.id()));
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
