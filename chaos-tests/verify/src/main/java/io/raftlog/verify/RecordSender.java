package io.raftlog.verify;

import io.raftlog.client.RecordMetadata;
import io.raftlog.model.TopicPartition;
import java.util.concurrent.CompletableFuture;

/** An idempotent producer. */
public interface RecordSender extends AutoCloseable {
    CompletableFuture<RecordMetadata> send(TopicPartition partition, byte[] key, byte[] value);

    /** Waits until every record is acknowledged or has failed. */
    @Override
    void close();
}
