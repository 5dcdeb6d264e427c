package io.raftlog.verify;

import java.time.Duration;

/** A transactional producer: its records are visible once they are committed. Confined to one thread. */
public interface TransactionalSender extends RecordSender {
    /** Transactions that are open for longer are aborted. */
    Duration TIMEOUT = Duration.ofSeconds(10);

    void begin();

    void commit();

    void abort();

    /** Closes without ending the transaction, like a process that is killed. */
    void abandon();
}
