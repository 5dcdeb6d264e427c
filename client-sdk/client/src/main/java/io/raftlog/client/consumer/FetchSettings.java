package io.raftlog.client.consumer;

import java.time.Duration;

/**
 * How much is prefetched, and how long nodes may wait for new records.
 *
 * <p>Immutable.
 *
 * @param partitionBytes how much of one partition is buffered before fetching it pauses
 * @param totalBytes the limit for all bytes that are buffered or requested; it is exceeded only if a single batch is
 *     larger than the size limit of its fetch
 */
public record FetchSettings(Duration maxWait, int minBytes, int partitionBytes, long totalBytes) {}
