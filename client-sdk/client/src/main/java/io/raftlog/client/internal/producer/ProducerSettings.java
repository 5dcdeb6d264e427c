package io.raftlog.client.internal.producer;

import io.raftlog.record.CompressionCodec;
import java.time.Duration;

/**
 * The batching and delivery settings of a producer.
 *
 * <p>Immutable.
 *
 * @param maxInFlight the maximum number of unacknowledged batches per partition, which must not exceed the partition's
 *     deduplication window
 */
public record ProducerSettings(
        int batchBytes,
        Duration linger,
        CompressionCodec compression,
        long bufferBytes,
        Duration deliveryTimeout,
        int maxInFlight) {}
