package io.raftlog.client.internal;

import io.raftlog.client.RecordMetadata;
import io.raftlog.client.internal.producer.DeliveryCallback;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.model.TopicPartition;
import java.util.concurrent.CompletableFuture;

/** The future that {@code send} returns for a record. It completes when the record is acknowledged or fails. */
final class PendingRecord extends CompletableFuture<RecordMetadata> implements DeliveryCallback {
    private final TopicPartition topicPartition;
    private final long timestamp;

    PendingRecord(TopicPartition topicPartition, long timestamp) {
        this.topicPartition = topicPartition;
        this.timestamp = timestamp;
    }

    @Override
    public void appended(long offset, boolean duplicate) {
        complete(new RecordMetadata(topicPartition, offset, timestamp, duplicate));
    }

    @Override
    public void failed(Failure failure) {
        completeExceptionally(Failures.exception(failure));
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new CompletableFuture<>();
    }
}
