package io.raftlog.client.producer;

import io.raftlog.record.CompressionCodec;
import java.time.Duration;

/**
 * How a producer batches and sends.
 *
 * <p>Immutable.
 *
 * @param maxInFlight the limit of unacknowledged batches per partition; at most as many as a partition remembers for
 *     deduplication
 */
public record ProducerSettings(
        int batchBytes,
        Duration linger,
        CompressionCodec compression,
        long bufferBytes,
        Duration deliveryTimeout,
        int maxInFlight) {}
