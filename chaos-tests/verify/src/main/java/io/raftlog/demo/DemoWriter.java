package io.raftlog.demo;

import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.Serdes;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the records of a source in order, each with its id in a header, and counts the outcomes.
 *
 * <p>{@link #run} is confined to one thread; the counts may be read from any thread.
 */
final class DemoWriter {
    /**
     * The limit on records in flight. It is low, so that the writer blocks during an outage instead of filling a
     * buffer.
     */
    private static final int MAX_IN_FLIGHT = 5_000;

    private static final int MAX_FAILURES = 10_000;

    private final RecordSource source;
    private final String topic;
    private final DemoHistory history;
    private final IntConsumer onAcknowledged;
    private final Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong duplicates = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private volatile @Nullable Throwable firstFailure;

    /** @param onAcknowledged is called with the partition of each acknowledged record, on a thread of the client */
    DemoWriter(RecordSource source, String topic, int partitions, IntConsumer onAcknowledged) {
        this.onAcknowledged = onAcknowledged;
        this.source = source;
        this.topic = topic;
        this.history = new DemoHistory(topic, partitions);
    }

    /** Sends all records, and blocks until each has been acknowledged or has failed. */
    void run(RaftlogClient client) throws IOException, InterruptedException {
        try (Producer<byte[], byte[]> producer =
                client.producer(Serdes.bytes(), Serdes.bytes()).build()) {
            source.forEach(next -> {
                if (failed.get() > MAX_FAILURES) {
                    throw new IOException("more than " + MAX_FAILURES + " records failed", firstFailure);
                }
                inFlight.acquire();
                send(producer, next);
            });
            producer.flush();
        }
    }

    private void send(Producer<byte[], byte[]> producer, DemoRecord next) {
        ProducerRecord<byte[], byte[]> record =
                ProducerRecord.of(topic, next.key(), next.value()).withHeaders(List.of(DemoHistory.header(next)));
        history.sending(next);
        producer.send(record).whenComplete((metadata, failure) -> onCompletion(next, metadata, failure));
    }

    private void onCompletion(DemoRecord record, @Nullable RecordMetadata metadata, @Nullable Throwable failure) {
        if (failure != null) {
            history.failed(record, failure);
            failed.incrementAndGet();
            firstFailure = firstFailure == null ? failure : firstFailure;
        } else if (metadata != null) {
            history.sent(record, metadata.offset());
            onAcknowledged.accept(metadata.partition());
            acknowledged.incrementAndGet();
            if (metadata.duplicate()) {
                duplicates.incrementAndGet();
            }
        }
        inFlight.release();
    }

    long acknowledged() {
        return acknowledged.get();
    }

    /** Returns the number of records whose retry the broker recognized as a duplicate. */
    long duplicates() {
        return duplicates.get();
    }

    long failed() {
        return failed.get();
    }

    @Nullable
    Throwable firstFailure() {
        return firstFailure;
    }

    DemoHistory history() {
        return history;
    }
}
