package io.raftlog.client.consumer;

import java.time.Duration;

/**
 * How much is prefetched, and how long nodes may wait for new records.
 *
 * <p>Immutable.
 *
 * @param partitionBytes how much of one partition is buffered before fetching it pauses
 * @param totalBytes the limit for everything buffered or requested; only a single batch larger than its share exceeds
 *     it
 */
public record FetchSettings(Duration maxWait, int minBytes, int partitionBytes, long totalBytes) {}
