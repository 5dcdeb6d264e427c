package io.raftlog.broker.config;

import java.time.Duration;

/**
 * When the cluster repairs and balances itself. The settings of the metadata leader apply.
 *
 * <p>Immutable.
 *
 * @param downAfter a node that is silent for this long is marked as down; zero for never
 * @param balanceDelay how long all nodes must have been ready before the cluster balances itself
 */
public record RepairSettings(Duration downAfter, boolean autoBalance, Duration balanceDelay) {}
