package io.raftlog.record;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Prints the cost of batch validation, in milliseconds of this thread's CPU time per MB of uncompressed records.
 *
 * <pre>
 *   java -cp ... io.raftlog.record.ValidationBench
 * </pre>
 */
final class ValidationBench {
    private static final int ROUNDS = 5;
    private static final int BYTES_PER_ROUND = 8_000_000;

    private ValidationBench() {}

    public static void main(String[] arguments) {
        System.out.println("| codec | ratio | check, 1 kB | check, 16 kB | check, 1 MB | from none, 16 kB |");
        for (CompressionCodec codec : CompressionCodec.values()) {
            System.out.printf(
                    "| %s | %.1f | %.1f | %.1f | %.1f | %.1f |%n",
                    codec,
                    (double) batch(CompressionCodec.NONE, 16_000).remaining()
                            / batch(codec, 16_000).remaining(),
                    cost(codec, codec, 1_000),
                    cost(codec, codec, 16_000),
                    cost(codec, codec, 1_000_000),
                    cost(CompressionCodec.NONE, codec, 16_000));
        }
    }

    /** Returns the cost of the fastest round, to exclude JIT compilation. */
    private static double cost(CompressionCodec sent, CompressionCodec stored, int bytes) {
        ByteBuffer batch = batch(sent, bytes);
        int plainBytes = batch(CompressionCodec.NONE, bytes).remaining();
        var rules = new BatchRules(
                RecordBatch.MAX_BYTES,
                Integer.MAX_VALUE,
                true,
                false,
                timestamp -> Optional.empty(),
                Optional.of(CodecAndLevel.of(stored)));
        int batches = BYTES_PER_ROUND / plainBytes;
        long best = Long.MAX_VALUE;
        for (int round = 0; round < ROUNDS; round++) {
            long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            for (int i = 0; i < batches; i++) {
                RecordBatchValidator.validate(batch, rules).refusal().ifPresent(refusal -> {
                    throw new AssertionError(refusal);
                });
            }
            best = Math.min(best, ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before);
        }
        return (double) best / batches / plainBytes;
    }

    /** A batch of JSON events of about 130 bytes each. */
    private static ByteBuffer batch(CompressionCodec codec, int bytes) {
        Random random = new Random(1);
        List<SampleRecord> records = new ArrayList<>();
        for (int i = 0; i < bytes / 130; i++) {
            String value =
                    "{\"order\":\"%016x\",\"customer\":%d,\"status\":\"paid\",\"cents\":%d,\"page\":\"/shop/items/%d\"}"
                            .formatted(random.nextLong(), random.nextInt(1 << 20), random.nextInt(9999), i % 500);
            records.add(new SampleRecord(
                    i, StandardCharsets.UTF_8.encode("user-" + i), StandardCharsets.UTF_8.encode(value), List.of()));
        }
        return new SampleBatch(codec, records, -1, (short) -1, -1).encode();
    }
}
