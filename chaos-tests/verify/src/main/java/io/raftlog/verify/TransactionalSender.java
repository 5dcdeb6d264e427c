package io.raftlog.verify;

import java.time.Duration;

/** A transactional producer: its records are visible once they are committed. Confined to one thread. */
public interface TransactionalSender extends RecordSender {
    /** The transaction timeout. */
    Duration TIMEOUT = Duration.ofSeconds(10);

    void begin();

    void commit();

    void abort();

    /** Closes the producer without ending its transaction, to simulate a crash. */
    void abandon();
}
