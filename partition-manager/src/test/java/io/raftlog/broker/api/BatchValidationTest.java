package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.BatchValidation.Sender;
import io.raftlog.model.PartitionId;
import io.raftlog.record.BatchRules;
import io.raftlog.record.CodecAndLevel;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatchValidator;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BatchValidationTest {
    private static final int VALUE_BYTES = 100_000;
    private static final BatchRules AS_SENT = BatchRules.upTo(RecordBatch.MAX_BYTES);
    private static final BatchRules UNCOMPRESSED = storedAs(CodecAndLevel.of(CompressionCodec.NONE));

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final Deque<Runnable> bulkTasks = new ArrayDeque<>();
    private final BatchValidation validation = new BatchValidation(tasks::add, bulkTasks::add, VALUE_BYTES * 3 / 2);
    /** The timestamps of the forwarded batches, which identify them. */
    private final List<Long> forwarded = new ArrayList<>();

    private final List<CompletableFuture<String>> pending = new ArrayList<>();

    @Test
    void aBatchWaitsForTheCompressedOneBeforeItInItsPartitionOnly() {
        send(0, 1, CompressionCodec.GZIP, AS_SENT);
        send(0, 2, CompressionCodec.NONE, AS_SENT);
        send(1, 3, CompressionCodec.NONE, AS_SENT);
        assertThat(forwarded).containsExactly(3L);

        runTasks();
        send(0, 4, CompressionCodec.NONE, AS_SENT);

        assertThat(forwarded).containsExactly(3L, 1L, 2L, 4L);
    }

    @Test
    void batchesThatExpandWaitForEarlierOnesToComplete() {
        var first = send(0, 1, CompressionCodec.ZSTD, UNCOMPRESSED);
        send(0, 2, CompressionCodec.ZSTD, UNCOMPRESSED);
        send(0, 3, CompressionCodec.ZSTD, UNCOMPRESSED);
        send(0, 4, CompressionCodec.NONE, UNCOMPRESSED);
        runTasks();
        assertThat(forwarded).containsExactly(1L, 2L);

        pending.get(0).complete("appended");
        runTasks();

        assertThat(first).isCompletedWithValue("appended");
        assertThat(forwarded).containsExactly(1L, 2L, 3L, 4L);
    }

    @Test
    void aFailureDoesNotHoldUpLaterBatches() {
        var failed =
                validation.validate(partition(0), List.of(batch(1, CompressionCodec.LZ4)), AS_SENT, (sent, results) -> {
                    throw new IllegalStateException("closed");
                });
        send(0, 2, CompressionCodec.NONE, AS_SENT);

        runTasks();

        assertThat(failed.get(0)).isCompletedExceptionally();
        assertThat(forwarded).containsExactly(2L);
    }

    @Test
    void aBombDelaysOnlyTheLaterBatchesOfItsOwnSender() {
        for (BatchRules rules : List.of(AS_SENT, UNCOMPRESSED)) {
            forwarded.clear();
            pending.forEach(result -> result.complete("appended"));
            var builder = new RecordBatchBuilder(CompressionCodec.ZSTD, 20 * VALUE_BYTES);
            builder.tryAppend(1, null, ByteBuffer.allocate(10 * VALUE_BYTES), List.of());
            var attacker = new Sender(partition(0).partition(), "attacker");
            send(attacker, builder.build(-1, (short) -1, -1), rules);
            send(attacker, batch(2, CompressionCodec.NONE), AS_SENT);
            send(0, 3, CompressionCodec.GZIP, AS_SENT);

            runTasks();
            assertThat(forwarded).containsExactly(3L);

            bulkTasks.remove().run();
            runTasks();
            assertThat(forwarded).containsExactly(3L, 1L, 2L);
        }
    }

    @Test
    void anExpensiveRecompressionDelaysOnlyTheLaterBatchesOfItsOwnSender() {
        var gzip = CodecAndLevel.of(CompressionCodec.GZIP);
        assertRunsOnABulkThread(noise(CompressionCodec.NONE, 1_000), new CodecAndLevel(CompressionCodec.GZIP, 9));
        assertRunsOnABulkThread(noise(CompressionCodec.GZIP, 1_000), new CodecAndLevel(CompressionCodec.ZSTD, 22));
        assertRunsOnABulkThread(noise(CompressionCodec.NONE, 1_000), new CodecAndLevel(CompressionCodec.LZ4, 8));
        assertRunsOnABulkThread(noise(CompressionCodec.NONE, 1_100_000), gzip);
        assertRunsOnABulkThread(noise(CompressionCodec.ZSTD, 1_100_000), gzip);
    }

    @Test
    void anOrdinaryRecompressionAndABatchInTheTopicsCodecNeedNoBulkThread() {
        send(0, 1, CompressionCodec.NONE, storedAs(CodecAndLevel.of(CompressionCodec.GZIP)));
        send(0, 2, CompressionCodec.GZIP, storedAs(new CodecAndLevel(CompressionCodec.GZIP, 9)));

        runTasks();

        assertThat(forwarded).containsExactly(1L, 2L);
    }

    @Test
    void aSlowLevelAppliesOnlyToBatchesOfOrdinarySize() {
        BatchRules slow = storedAs(new CodecAndLevel(CompressionCodec.ZSTD, 6));
        BatchRules usual = storedAs(CodecAndLevel.of(CompressionCodec.ZSTD));
        ByteBuffer small = noise(CompressionCodec.NONE, 100_000);
        ByteBuffer large = noise(CompressionCodec.NONE, 1_100_000);

        assertThat(RecordBatchValidator.validate(small, slow))
                .isNotEqualTo(RecordBatchValidator.validate(small, usual));
        assertThat(RecordBatchValidator.validate(large, slow)).isEqualTo(RecordBatchValidator.validate(large, usual));
    }

    private void assertRunsOnABulkThread(ByteBuffer batch, CodecAndLevel target) {
        forwarded.clear();
        pending.forEach(result -> result.complete("appended"));
        var attacker = new Sender(partition(0).partition(), "attacker");
        send(attacker, batch, storedAs(target));
        send(attacker, batch(2, CompressionCodec.NONE), AS_SENT);
        send(0, 3, CompressionCodec.GZIP, AS_SENT);

        runTasks();
        assertThat(forwarded).as("%s", target).containsExactly(3L);

        bulkTasks.remove().run();
        runTasks();
        assertThat(forwarded).containsExactly(3L, 1L, 2L);
    }

    /** A batch with timestamp 1 and random text of two letters, which is slow to compress. */
    private static ByteBuffer noise(CompressionCodec codec, int bytes) {
        ByteBuffer value = ByteBuffer.allocate(bytes);
        new Random(1).ints(bytes, 'a', 'c').forEach(letter -> value.put((byte) letter));
        var builder = new RecordBatchBuilder(codec, 2 * bytes);
        builder.tryAppend(1, null, value.flip(), List.of());
        return builder.build(-1, (short) -1, -1);
    }

    private static BatchRules storedAs(CodecAndLevel target) {
        return new BatchRules(
                RecordBatch.MAX_BYTES,
                Integer.MAX_VALUE,
                false,
                false,
                timestamp -> Optional.empty(),
                Optional.of(target));
    }

    private CompletableFuture<String> send(int partition, long timestamp, CompressionCodec codec, BatchRules rules) {
        return send(partition(partition), batch(timestamp, codec), rules);
    }

    private CompletableFuture<String> send(Sender sender, ByteBuffer batch, BatchRules rules) {
        return validation
                .validate(sender, List.of(batch), rules, (sent, results) -> {
                    assertThat(results.get(0).refusal()).isEmpty();
                    forwarded.add(RecordBatch.of(batch).maxTimestamp());
                    var result = new CompletableFuture<String>();
                    pending.add(result);
                    return List.of(result);
                })
                .get(0);
    }

    /** Runs the newest task first, as a thread pool may. */
    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.removeLast().run();
        }
    }

    private static Sender partition(int number) {
        return new Sender(new PartitionId(PartitionId.toTopicId(new UUID(5, 0)), number), "producer");
    }

    private static ByteBuffer batch(long timestamp, CompressionCodec codec) {
        var builder = new RecordBatchBuilder(codec, 2 * VALUE_BYTES);
        builder.tryAppend(timestamp, null, ByteBuffer.allocate(VALUE_BYTES), List.of());
        return builder.build(-1, (short) -1, -1);
    }
}
