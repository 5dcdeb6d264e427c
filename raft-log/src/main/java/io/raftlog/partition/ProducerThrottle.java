package io.raftlog.partition;

import io.raftlog.protocol.Refusal;
import java.util.Optional;

/**
 * Decides whether the producer state of a partition may grow.
 *
 * <p>Thread-safe. The leader calls it under its lock, so it must not block.
 */
@FunctionalInterface
public interface ProducerThrottle {
    ProducerThrottle NONE = (owner, isNew) -> Optional.empty();

    /**
     * Admits a batch that takes heap, or returns a retriable refusal.
     *
     * @param owner the principal that sends the batch; empty for none
     * @param isNew whether the batch adds a producer, rather than one more remembered batch to a known producer
     */
    Optional<Refusal> tryAcquire(String owner, boolean isNew);
}
