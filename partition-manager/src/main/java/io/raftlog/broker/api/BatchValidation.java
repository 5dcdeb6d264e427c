package io.raftlog.broker.api;

import io.raftlog.model.PartitionId;
import io.raftlog.record.BatchRules;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchValidator;
import io.raftlog.record.RecordBatchValidator.Result;
import io.raftlog.record.RecordBatchValidator.Valid;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs the {@link RecordBatchValidator} without blocking the caller, and passes each partition's batches on in the order in
 * which they came. Only small batches that need no codec are checked on the calling thread (decision 054).
 *
 * <p>Thread-safe.
 */
public final class BatchValidation {
    /** Takes batches with their results, and returns a future for each that completes when it is answered. */
    interface Next<T> extends BiFunction<List<ByteBuffer>, List<Result>, List<CompletableFuture<T>>> {}

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final Executor executor;
    private final long maxGrowthBytes;
    /** For each partition with queued batches: completes when the latest of them have been passed on. */
    private final Map<PartitionId, CompletableFuture<?>> tails = new ConcurrentHashMap<>();

    private long growthBytes;
    /** Not done while {@link #growthBytes} is above its limit. */
    private CompletableFuture<Void> room = DONE;

    /**
     * @param executor decompresses and compresses; each of its threads holds one batch at a time
     * @param maxGrowthBytes while unanswered batches have grown by more through their topic's codec, the next ones wait. A batch
     *     may be a thousand times as large as the request that the connection's limits count.
     */
    public BatchValidation(Executor executor, long maxGrowthBytes) {
        this.executor = executor;
        this.maxGrowthBytes = maxGrowthBytes;
    }

    /** Checks the batches of a producer; returns the futures of {@code next}. */
    <T> List<CompletableFuture<T>> validate(PartitionId id, List<ByteBuffer> batches, BatchRules rules, Next<T> next) {
        Function<ByteBuffer, Result> check = batch -> RecordBatchValidator.validate(batch, rules);
        boolean mayRewrite = rules.compression()
                .filter(target -> target.codec() != CompressionCodec.NONE
                        || batches.stream().anyMatch(RecordBatchValidator::isCompressed))
                .isPresent();
        if (!mayRewrite) {
            return validate(id, batches, check, next);
        }
        return batches.stream()
                .map(batch -> enqueue(id, () -> rewrite(batch, check, next)).thenCompose(answer -> answer))
                .toList();
    }

    /** Checks copies of batches from another log; returns the futures of {@code next}. */
    <T> List<CompletableFuture<T>> validateCopies(PartitionId id, List<ByteBuffer> batches, Next<T> next) {
        return validate(id, batches, RecordBatchValidator::validateCopy, next);
    }

    private <T> List<CompletableFuture<T>> validate(
            PartitionId id, List<ByteBuffer> batches, Function<ByteBuffer, Result> check, Next<T> next) {
        Supplier<List<CompletableFuture<T>>> task =
                () -> next.apply(batches, batches.stream().map(check).toList());
        if (batches.stream().allMatch(BatchValidation::isCheap) && !tails.containsKey(id)) {
            return task.get();
        }
        var passedOn = enqueue(id, () -> CompletableFuture.completedFuture(task.get()));
        List<CompletableFuture<T>> answers = new ArrayList<>();
        for (int i = 0; i < batches.size(); i++) {
            int index = i;
            answers.add(passedOn.thenCompose(all -> all.get(index)));
        }
        return answers;
    }

    private static boolean isCheap(ByteBuffer batch) {
        return batch.remaining() <= RecordBatch.DEFAULT_MAX_BYTES && !RecordBatchValidator.isCompressed(batch);
    }

    /** Starts a task on the executor once the partition's earlier tasks have completed. */
    private <R> CompletableFuture<R> enqueue(PartitionId id, Supplier<CompletableFuture<R>> task) {
        CompletableFuture<Void> passedOn = new CompletableFuture<>();
        CompletableFuture<?> before = tails.put(id, passedOn);
        return (before == null ? DONE : before)
                .thenComposeAsync(turn -> task.get(), executor)
                .whenComplete((result, failure) -> {
                    tails.remove(id, passedOn);
                    passedOn.complete(null);
                });
    }

    /** Completes when the batch has been passed on, with the future of its answer. */
    private <T> CompletableFuture<CompletableFuture<T>> rewrite(
            ByteBuffer batch, Function<ByteBuffer, Result> check, Next<T> next) {
        CompletableFuture<Void> awaited = room();
        if (!awaited.isDone()) {
            return awaited.thenComposeAsync(free -> rewrite(batch, check, next), executor);
        }
        Result result = check.apply(batch);
        int growth = result instanceof Valid valid ? Math.max(0, valid.batch().remaining() - batch.remaining()) : 0;
        CompletableFuture<T> answer =
                next.apply(List.of(batch), List.of(result)).get(0);
        account(growth);
        answer.whenComplete((done, failure) -> account(-growth));
        return CompletableFuture.completedFuture(answer);
    }

    private synchronized CompletableFuture<Void> room() {
        return room;
    }

    private void account(int bytes) {
        CompletableFuture<Void> freed = DONE;
        synchronized (this) {
            growthBytes += bytes;
            if (growthBytes <= maxGrowthBytes) {
                freed = room;
                room = DONE;
            } else if (room.isDone()) {
                room = new CompletableFuture<>();
            }
        }
        freed.complete(null);
    }
}
