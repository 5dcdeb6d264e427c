package io.raftlog.tools.bench;

import io.raftlog.record.CompressionCodec;
import java.time.Duration;

/**
 * The workload of a benchmark. It contains every parameter that affects the result, and is printed with the result.
 *
 * <p>Immutable.
 *
 * @param records the number of measured records, excluding the warm-up
 * @param size the size of each value in bytes; values are incompressible
 * @param rate the target rate of all producers in records per second, which is maintained even if acknowledgements are
 *     late; 0 for unlimited
 * @param keys the number of distinct keys; 0 for records without keys
 * @param warmUp the number of records to write before measuring
 */
public record Load(
        String topic,
        long records,
        int size,
        int batchBytes,
        Duration linger,
        int producers,
        double rate,
        long bufferBytes,
        CompressionCodec compression,
        int keys,
        long warmUp,
        long seed) {
    /** The minimum value size: {@link EndToEndBench} puts a run id and the due time into each value. */
    static final int MIN_SIZE = 16;

    public Load {
        require(records > 0, "records must be at least 1");
        require(size >= MIN_SIZE, "size must be at least " + MIN_SIZE);
        require(producers > 0, "producers must be at least 1");
        require(rate >= 0, "rate must not be negative");
        require(keys >= 0, "keys must not be negative");
        require(warmUp >= 0, "warm-up must not be negative");
    }

    /** The same load with another number of records. */
    Load withRecords(long count) {
        return new Load(
                topic, count, size, batchBytes, linger, producers, rate, bufferBytes, compression, keys, warmUp, seed);
    }

    private static void require(boolean condition, String rule) {
        if (!condition) {
            throw new IllegalArgumentException(rule);
        }
    }
}
