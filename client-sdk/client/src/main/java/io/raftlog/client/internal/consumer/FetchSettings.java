package io.raftlog.client.internal.consumer;

import java.time.Duration;

/**
 * The limits for prefetching and for long polls.
 *
 * <p>Immutable.
 *
 * @param partitionBytes the limit for the buffered bytes of a partition; it is fetched while half of them are free
 * @param totalBytes the limit for all bytes that are buffered or requested; it is exceeded only if a single batch is
 *     larger than the size that a fetch requested
 * @param rack the consumer's rack; empty if it has none
 */
public record FetchSettings(Duration maxWait, int minBytes, int partitionBytes, long totalBytes, String rack) {}
