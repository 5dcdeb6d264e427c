package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.DeadLetter;
import io.raftlog.client.Header;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.Serdes;
import io.raftlog.client.error.HandlerFailedException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.model.Acl.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes a record to the dead letter topic when its last retry has failed. If no such topic is configured, the failure
 * stops the subscription.
 */
final class DeadLetters<K, V> implements HandlerProcessing.Results<K, V>, AutoCloseable {
    private static final int MAX_REASON_LENGTH = 1_000;

    private final String groupId;
    private final @Nullable String topic;
    private final @Nullable Producer<byte[], byte[]> producer;

    DeadLetters(ClusterRouter router, Observers observers, String groupId, Optional<String> topic) {
        this.groupId = groupId;
        if (topic.isPresent()) {
            // Fail fast if the topic does not exist, rather than when the first record fails.
            Failures.await(router.topicFor(Operation.WRITE, topic.get()));
            this.topic = topic.get();
            // The producer must stay open until the handler has finished all records. It is therefore not registered
            // with the client, which could close it earlier.
            this.producer = new TypedProducerBuilder<>(
                            router, observers, Serdes.bytes(), Serdes.bytes(), ConcurrentHashMap.newKeySet())
                    .build();
        } else {
            this.topic = null;
            this.producer = null;
        }
    }

    @Override
    public void failed(ConsumerRecord<K, V> record, int attempts, Throwable why) throws Exception {
        if (producer == null || topic == null) {
            throw new HandlerFailedException(record.topicPartition(), record.offset(), attempts, why);
        }
        try {
            // The failed record counts as processed only once its dead letter is acknowledged.
            producer.send(deadLetter(topic, groupId, record, attempts, why)).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RaftlogException failed ? failed : e;
        }
    }

    @Override
    public void close() {
        if (producer != null) {
            producer.close();
        }
    }

    /** Creates the dead letter for a failed record, in the format described by {@link DeadLetter}. */
    static ProducerRecord<byte[], byte[]> deadLetter(
            String deadLetterTopic, String groupId, ConsumerRecord<?, ?> record, int attempts, Throwable reason) {
        List<Header> headers = new ArrayList<>(record.headers());
        headers.add(Header.of(DeadLetter.TOPIC, record.topic()));
        headers.add(Header.of(DeadLetter.PARTITION, Integer.toString(record.partition())));
        headers.add(Header.of(DeadLetter.OFFSET, Long.toString(record.offset())));
        headers.add(Header.of(DeadLetter.TIMESTAMP, Long.toString(record.timestamp())));
        headers.add(Header.of(DeadLetter.GROUP, groupId));
        headers.add(Header.of(DeadLetter.ATTEMPTS, Integer.toString(attempts)));
        String text = reason.toString();
        headers.add(Header.of(DeadLetter.REASON, text.substring(0, Math.min(MAX_REASON_LENGTH, text.length()))));
        return ProducerRecord.of(deadLetterTopic, record.keyBytes(), record.valueBytes())
                .withHeaders(headers);
    }
}
