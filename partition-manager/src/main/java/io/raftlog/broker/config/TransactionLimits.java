package io.raftlog.broker.config;

import java.time.Duration;

/**
 * What a node allows transactional producers.
 *
 * @param maxTimeout the longest that a producer may ask for, inclusive
 * @param idExpiration after which an unused transactional id is forgotten
 * @param maxIdBytes of memory for all transactional ids, beyond which unused ones are forgotten earlier
 */
public record TransactionLimits(Duration maxTimeout, Duration idExpiration, long maxIdBytes) {}
