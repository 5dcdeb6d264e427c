package io.raftlog.broker.api;

import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.BatchRules;
import io.raftlog.record.CodecAndLevel;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchValidator;
import io.raftlog.record.RecordBatchValidator.Result;
import io.raftlog.record.RecordBatchValidator.Valid;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;

/**
 * Runs the {@link RecordBatchValidator} without blocking the caller, and forwards the batches. The order of a sender's
 * batches for a partition is preserved. Only small, uncompressed batches are validated on the calling thread.
 *
 * <p>A codec thread decompresses a batch only up to a multiple of its compressed size. A batch that expands further is
 * validated again on the bulk threads, so compression bombs do not delay ordinary batches. Compressing costs far more
 * than decompressing, so the bulk threads also do any recompression at a slow level or of more than 1 MiB.
 *
 * <p>Thread-safe.
 */
public final class BatchValidation {
    /**
     * The stage after validation. It receives batches with their validation results, and returns a future for each
     * batch.
     */
    interface Next<T> extends BiFunction<List<ByteBuffer>, List<Result>, List<CompletableFuture<T>>> {}

    /** Identifies one sender and one partition. Batches with the same {@code Sender} keep their order. */
    record Sender(PartitionId partition, Object identity) {}

    private interface Check {
        Result apply(ByteBuffer batch, int maxUncompressedBytes);
    }

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /**
     * A codec thread decompresses a batch to at most this multiple of its compressed size. The resulting limit in bytes
     * is clamped to the two bounds below.
     */
    private static final long ORDINARY_RATIO = 32;

    private static final int MIN_ORDINARY_BYTES = 128 << 10;
    private static final int MAX_ORDINARY_BYTES = 8 << 20;

    private final KeyedExecutor codecs;
    private final KeyedExecutor bulk;
    private final long maxGrowthBytes;
    private long growthBytes;
    /** Completes when {@link #growthBytes} is within its limit again. */
    private CompletableFuture<Void> capacity = DONE;

    /**
     * @param codecs decompresses and compresses ordinary batches
     * @param bulk decompresses and compresses batches that expand greatly or are slow to compress; each of its threads
     *     holds one batch at a time
     * @param maxGrowthBytes the limit on the bytes that recompression adds to in-flight batches; above it, further
     *     batches wait. The limit is needed because connections count only the received size, and a batch can expand a
     *     thousandfold
     */
    public BatchValidation(Executor codecs, Executor bulk, long maxGrowthBytes) {
        this.codecs = new KeyedExecutor(codecs);
        this.bulk = new KeyedExecutor(bulk);
        this.maxGrowthBytes = maxGrowthBytes;
    }

    /** Validates a producer's batches and passes them to {@code next}. Returns the futures from {@code next}. */
    <T> List<CompletableFuture<T>> validate(Sender sender, List<ByteBuffer> batches, BatchRules rules, Next<T> next) {
        Check check = (batch, maxBytes) -> RecordBatchValidator.validate(batch, rules, maxBytes);
        boolean mayRewrite = rules.compression()
                .filter(target -> target.codec() != CompressionCodec.NONE
                        || batches.stream().anyMatch(RecordBatchValidator::isCompressed))
                .isPresent();
        if (!mayRewrite) {
            return validate(sender, batches, check, next);
        }
        return batches.stream()
                .map(batch -> codecs.submit(sender, () -> rewrite(sender, batch, rules, next, false))
                        .thenCompose(response -> response))
                .toList();
    }

    /**
     * Validates batches that are copied from another log and passes them to {@code next}. Returns the futures from
     * {@code next}.
     */
    <T> List<CompletableFuture<T>> validateCopies(Sender sender, List<ByteBuffer> batches, Next<T> next) {
        return validate(sender, batches, RecordBatchValidator::validateCopy, next);
    }

    private <T> List<CompletableFuture<T>> validate(
            Sender sender, List<ByteBuffer> batches, Check check, Next<T> next) {
        if (batches.stream().allMatch(BatchValidation::isCheap) && codecs.isIdle(sender)) {
            return next.apply(
                    batches,
                    batches.stream()
                            .map(batch -> check.apply(batch, RecordBatch.MAX_UNCOMPRESSED_BYTES))
                            .toList());
        }
        var forwarded = codecs.submit(
                sender, () -> checkAll(sender, batches, check).thenApply(results -> next.apply(batches, results)));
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

    /** Checks each batch in a task of its own, so that other senders get their turn. Called on a codec thread. */
    private CompletableFuture<List<Result>> checkAll(Sender sender, List<ByteBuffer> batches, Check check) {
        List<Result> results = new ArrayList<>();
        CompletableFuture<Void> checked = DONE;
        for (int i = 0; i < batches.size(); i++) {
            ByteBuffer batch = batches.get(i);
            checked = checked.thenComposeAsync(
                            previous -> check(sender, batch, check), i == 0 ? Runnable::run : codecs.executor())
                    .thenAccept(results::add);
        }
        return checked.thenApply(all -> results);
    }

    private CompletableFuture<Result> check(Sender sender, ByteBuffer batch, Check check) {
        Result result = check.apply(batch, ordinaryBytes(batch));
        return mayHaveStoppedEarly(batch, result)
                ? bulk.supply(sender.partition(), () -> check.apply(batch, RecordBatch.MAX_UNCOMPRESSED_BYTES))
                : CompletableFuture.completedFuture(result);
    }

    private static int ordinaryBytes(ByteBuffer batch) {
        return (int) Math.min(MAX_ORDINARY_BYTES, Math.max(MIN_ORDINARY_BYTES, ORDINARY_RATIO * batch.remaining()));
    }

    private static boolean mayHaveStoppedEarly(ByteBuffer batch, Result result) {
        return RecordBatchValidator.isCompressed(batch)
                && result.refusal()
                        .filter(refusal -> refusal.code() == ErrorCode.RECORD_TOO_LARGE)
                        .isPresent();
    }

    /**
     * Validates and recompresses one batch. The outer future completes once the batch has been passed to {@code next};
     * the inner future is the result of {@code next}.
     */
    private <T> CompletableFuture<CompletableFuture<T>> rewrite(
            Sender sender, ByteBuffer batch, BatchRules rules, Next<T> next, boolean onBulkThread) {
        CompletableFuture<Void> awaited = capacity();
        if (!awaited.isDone()) {
            return awaited.thenComposeAsync(
                    free -> rewrite(sender, batch, rules, next, onBulkThread),
                    (onBulkThread ? bulk : codecs).executor());
        }
        Optional<Result> checked = onBulkThread
                ? Optional.of(RecordBatchValidator.validate(batch, rules))
                : rewriteIfOrdinary(batch, rules);
        if (checked.isEmpty()) {
            return bulk.submit(sender.partition(), () -> rewrite(sender, batch, rules, next, true));
        }
        Result result = checked.get();
        int growth = result instanceof Valid valid ? Math.max(0, valid.batch().remaining() - batch.remaining()) : 0;
        CompletableFuture<T> response =
                next.apply(List.of(batch), List.of(result)).get(0);
        account(growth);
        response.whenComplete((done, failure) -> account(-growth));
        return CompletableFuture.completedFuture(response);
    }

    /**
     * Validates and recompresses a batch. Returns empty if the batch is so expensive that a bulk thread (the pool for
     * expensive requests) must handle it.
     */
    private static Optional<Result> rewriteIfOrdinary(ByteBuffer batch, BatchRules rules) {
        Optional<CodecAndLevel> target = RecordBatchValidator.recompression(batch, rules);
        int maxBytes = ordinaryBytes(batch);
        if (target.isPresent()) {
            if (target.get().isSlow() || batch.remaining() > RecordBatch.DEFAULT_MAX_BYTES) {
                return Optional.empty();
            }
            maxBytes = Math.min(maxBytes, RecordBatch.DEFAULT_MAX_BYTES);
        }
        return Optional.of(RecordBatchValidator.validate(batch, rules, maxBytes))
                .filter(result -> !mayHaveStoppedEarly(batch, result));
    }

    /** The bytes that recompression has added to the batches in flight. */
    public synchronized long growthBytes() {
        return growthBytes;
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
