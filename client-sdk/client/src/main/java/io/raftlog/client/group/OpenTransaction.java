package io.raftlog.client.group;

import io.raftlog.client.routing.ProducerIdentity;

/**
 * A transaction of a group member. Each transaction has its own producer epoch.
 *
 * <p>Immutable.
 *
 * @param id the transactional id, which all transactions of the member share
 */
public record OpenTransaction(String id, ProducerIdentity producer) {}
