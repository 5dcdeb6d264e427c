package io.raftlog.partition.queue;

/**
 * The holder of locks.
 *
 * <p>Immutable.
 *
 * @param sessionBound whether it can acknowledge a record only in the session in which it acquired it. Kafka's consumer drops its
 *     acknowledgements when it learns of a new leader (KIP-932), while the SDK sends them there
 */
public record Worker(String id, boolean sessionBound) {}
