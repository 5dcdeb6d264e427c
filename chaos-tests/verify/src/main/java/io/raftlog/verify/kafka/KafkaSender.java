package io.raftlog.verify.kafka;

import io.raftlog.client.RecordMetadata;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import io.raftlog.verify.TransactionalSender;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Kafka's producer, with or without transactions. Confined to one thread; callbacks run on the producer's own thread.
 */
final class KafkaSender implements TransactionalSender {
    private final Producer<byte[], byte[]> producer;
    private final boolean transactional;
    private final Runnable committed;

    /**
     * Whether a record has exceeded its delivery timeout. The resulting sequence gap may cause later records to be
     * rejected.
     */
    private volatile boolean expired;

    private volatile boolean closedAfterFailure;

    private KafkaSender(Producer<byte[], byte[]> producer, boolean transactional, Runnable committed) {
        this.producer = producer;
        this.transactional = transactional;
        this.committed = committed;
    }

    /**
     * Wraps an idempotent producer, and closes it when the first record fails. Kafka's client would otherwise bump its
     * epoch and resend the unacknowledged records with new sequence numbers, which duplicates them on any cluster.
     */
    static KafkaSender idempotent(Producer<byte[], byte[]> producer) {
        return new KafkaSender(producer, false, () -> {});
    }

    /** @param committed called after each commit */
    static KafkaSender transactional(Producer<byte[], byte[]> producer, Runnable committed) {
        return new KafkaSender(producer, true, committed);
    }

    Producer<byte[], byte[]> producer() {
        return producer;
    }

    @Override
    public CompletableFuture<RecordMetadata> send(TopicPartition partition, byte[] key, byte[] value) {
        return send(new ProducerRecord<>(partition.topic(), partition.partition(), key, value));
    }

    CompletableFuture<RecordMetadata> send(ProducerRecord<byte[], byte[]> record) {
        var partition = new TopicPartition(record.topic(), record.partition());
        CompletableFuture<RecordMetadata> result = new CompletableFuture<>();
        try {
            producer.send(record, (written, failure) -> {
                if (failure != null) {
                    result.completeExceptionally(failed(failure));
                } else {
                    result.complete(new RecordMetadata(partition, written.offset(), written.timestamp(), false));
                }
            });
        } catch (KafkaException | IllegalStateException e) {
            result.completeExceptionally(failed(e));
        }
        return result;
    }

    private RaftlogException failed(Exception failure) {
        if (closedAfterFailure) {
            return KafkaFailures.translated(new TimeoutException("after a record that has failed: " + failure));
        }
        if (!transactional) {
            closedAfterFailure = true;
            abandon();
        }
        if (transactional && failure instanceof InvalidProducerEpochException stale) {
            return KafkaFailures.translated(KafkaFailures.transactionTimeout(stale));
        }
        if (failure instanceof TimeoutException) {
            expired = true;
        }
        return KafkaFailures.translated(
                failure instanceof OutOfOrderSequenceException && expired
                        ? new TimeoutException("after a record that has expired: " + failure.getMessage())
                        : failure);
    }

    @Override
    public void begin() {
        KafkaFailures.run(producer::beginTransaction);
    }

    @Override
    public void commit() {
        KafkaFailures.run(() -> {
            try {
                producer.commitTransaction();
            } catch (InvalidProducerEpochException e) {
                throw KafkaFailures.transactionTimeout(e);
            }
        });
        committed.run();
    }

    @Override
    public void abort() {
        KafkaFailures.run(producer::abortTransaction);
    }

    @Override
    public void close() {
        producer.close();
    }

    @Override
    public void abandon() {
        producer.close(Duration.ZERO);
    }
}
