package io.raftlog.broker.config;

import java.time.Duration;

/**
 * The limits for transactional producers.
 *
 * @param maxTimeout the maximum transaction timeout, inclusive
 * @param idExpiration the time after which an unused transactional id expires
 * @param maxIdBytes the memory for all transactional ids, beyond which unused ones expire early
 */
public record TransactionLimits(Duration maxTimeout, Duration idExpiration, long maxIdBytes) {
    static final int MAX_BYTES_FACTOR = 3;

    /** The heap that transactions can take: ids up to twice their limit, and partitions up to as much again. */
    public long maxBytes() {
        return MAX_BYTES_FACTOR * maxIdBytes;
    }
}
