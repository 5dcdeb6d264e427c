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
 * Runs the {@link RecordBatchValidator} without blocking the caller, and forwards the batches of each partition in
 * order. Only small, uncompressed batches are validated on the calling thread.
 *
 * <p>Thread-safe.
 */
public final class BatchValidation {
    /**
     * The stage after validation. It receives batches with their validation results, and returns a future for each
     * batch.
     */
    interface Next<T> extends BiFunction<List<ByteBuffer>, List<Result>, List<CompletableFuture<T>>> {}

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final Executor executor;
    private final long maxGrowthBytes;
    /** For each partition with queued batches, completes when the last of them has been forwarded. */
    private final Map<PartitionId, CompletableFuture<?>> tails = new ConcurrentHashMap<>();

    private long growthBytes;
    /** Completes when {@link #growthBytes} is within its limit again. */
    private CompletableFuture<Void> capacity = DONE;

    /**
     * @param executor decompresses and compresses; each of its threads holds one batch at a time
     * @param maxGrowthBytes the limit on the bytes that recompression adds to in-flight batches; above it, further
     *     batches wait. The limit is needed because connections count only the received size, and a batch can expand a
     *     thousandfold
     */
    public BatchValidation(Executor executor, long maxGrowthBytes) {
        this.executor = executor;
        this.maxGrowthBytes = maxGrowthBytes;
    }

    /** Validates a producer's batches and passes them to {@code next}. Returns the futures from {@code next}. */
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
                .map(batch -> enqueue(id, () -> rewrite(batch, check, next)).thenCompose(response -> response))
                .toList();
    }

    /**
     * Validates batches that are copied from another log and passes them to {@code next}. Returns the futures from
     * {@code next}.
     */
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
        var forwarded = enqueue(id, () -> CompletableFuture.completedFuture(task.get()));
        List<CompletableFuture<T>> responses = new ArrayList<>();
        for (int i = 0; i < batches.size(); i++) {
            int index = i;
            responses.add(forwarded.thenCompose(all -> all.get(index)));
        }
        return responses;
    }

    private static boolean isCheap(ByteBuffer batch) {
        return batch.remaining() <= RecordBatch.DEFAULT_MAX_BYTES && !RecordBatchValidator.isCompressed(batch);
    }

    /** Starts a task on the executor once the partition's earlier tasks have completed. */
    private <R> CompletableFuture<R> enqueue(PartitionId id, Supplier<CompletableFuture<R>> task) {
        CompletableFuture<Void> forwarded = new CompletableFuture<>();
        CompletableFuture<?> tail = tails.put(id, forwarded);
        return (tail == null ? DONE : tail)
                .thenComposeAsync(previous -> task.get(), executor)
                .whenComplete((result, failure) -> {
                    tails.remove(id, forwarded);
                    forwarded.complete(null);
                });
    }

    /**
     * Validates and recompresses one batch. The outer future completes once the batch has been passed to {@code next};
     * the inner future is the result of {@code next}.
     */
    private <T> CompletableFuture<CompletableFuture<T>> rewrite(
            ByteBuffer batch, Function<ByteBuffer, Result> check, Next<T> next) {
        CompletableFuture<Void> awaited = capacity();
        if (!awaited.isDone()) {
            return awaited.thenComposeAsync(free -> rewrite(batch, check, next), executor);
        }
        Result result = check.apply(batch);
        int growth = result instanceof Valid valid ? Math.max(0, valid.batch().remaining() - batch.remaining()) : 0;
        CompletableFuture<T> response =
                next.apply(List.of(batch), List.of(result)).get(0);
        account(growth);
        response.whenComplete((done, failure) -> account(-growth));
        return CompletableFuture.completedFuture(response);
    }

    private synchronized CompletableFuture<Void> capacity() {
        return capacity;
    }

    private void account(int bytes) {
        CompletableFuture<Void> freed = DONE;
        synchronized (this) {
            growthBytes += bytes;
            if (growthBytes <= maxGrowthBytes) {
                freed = capacity;
                capacity = DONE;
            } else if (capacity.isDone()) {
                capacity = new CompletableFuture<>();
            }
        }
        freed.complete(null);
    }
}
