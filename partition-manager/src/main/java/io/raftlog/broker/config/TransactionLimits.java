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

    /**
     * Returns the maximum heap bytes that transaction state can use: twice {@code maxIdBytes} for the ids, plus
     * {@code maxIdBytes} for the partitions of open transactions.
     */
    public long maxBytes() {
        return MAX_BYTES_FACTOR * maxIdBytes;
    }
}
