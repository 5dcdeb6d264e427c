package io.raftlog.client.group;

import io.raftlog.client.routing.ProducerIdentity;

/**
 * A transaction of a group member. Each has a producer epoch of its own.
 *
 * <p>Immutable.
 *
 * @param id the transactional id, which all transactions of the member share
 */
public record OpenTransaction(String id, ProducerIdentity producer) {}
