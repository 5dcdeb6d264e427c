package io.raftlog.verify.kafka;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.verify.CheckedValue;
import io.raftlog.verify.WorkloadJournal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.CompressionType;
import org.jspecify.annotations.Nullable;

/**
 * Writes to one topic with a series of idempotent producers, which cycle through the compression codecs. A producer
 * stays open between rounds, even if its topic is recreated.
 *
 * <p>Confined to one thread.
 */
final class TopicWriter implements AutoCloseable {
    static final String ACKNOWLEDGED = "acknowledged";

    private static final int WRITES_PER_PRODUCER = 3;
    private static final int MAX_PADDING = 300;
    private static final int MAX_RECORDS = 20;
    private static final int REQUEST_TIMEOUT_MS = 4_000;
    private static final int DELIVERY_TIMEOUT_MS = 30_000;

    /** @param details the details of the send in the history */
    record Write(TopicPartition partition, CheckedValue value, Details details) {}

    private final TopicWorkload workload;
    private final RecordedTopic topic;

    private @Nullable KafkaSender sender;
    private int producers;
    private int writes;

    /**
     * The producer's id in the history ({@code x.pid}). The next field, {@code program}, numbers the sends in program
     * order ({@code x.prog}).
     */
    private long producerId;

    private long program;

    TopicWriter(TopicWorkload workload, RecordedTopic topic) {
        this.workload = workload;
        this.topic = topic;
        this.producers = workload.random.nextInt(CompressionType.values().length);
        workload.activity.require(ACKNOWLEDGED);
    }

    /** Writes a few records to each partition. */
    void writeSome() {
        List<Write> records = new ArrayList<>();
        for (TopicPartition partition : topic.partitions()) {
            for (int i = workload.random.nextInt(MAX_RECORDS); i >= 0; i--) {
                records.add(new Write(
                        partition, workload.newValue("k", workload.random.nextInt(MAX_PADDING)), Details.NONE));
            }
        }
        write(records);
    }

    /**
     * Writes the records and waits until all are acknowledged. After a failure, closes the producer to stop its
     * retries.
     */
    void write(List<Write> records) {
        if (++writes % WRITES_PER_PRODUCER == 0) {
            close();
        }
        KafkaSender current = sender == null ? open() : sender;
        sender = current;
        List<CompletableFuture<?>> results = new ArrayList<>();
        for (Write record : records) {
            CompletableFuture<?> result = send(current, record);
            results.add(result);
            if (result.isCompletedExceptionally()) {
                // A send that has already failed has probably timed out waiting for the topic's metadata. Stop sending,
                // because each further send would block again.
                break;
            }
        }
        try {
            CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)).join();
        } catch (CompletionException e) {
            close();
            throw e.getCause() instanceof RaftlogException known ? known : e;
        }
    }

    private KafkaSender open() {
        CompressionType[] codecs = CompressionType.values();
        producerId = -workload.journal.newProcess();
        return KafkaSender.idempotent(workload.library.producer(Map.of(
                ProducerConfig.COMPRESSION_TYPE_CONFIG,
                codecs[producers++ % codecs.length].name,
                // Allow only one request in flight. A partition accepts any sequence number from a producer that it
                // does not know yet, so a later request could overtake the first.
                ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                1,
                ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG,
                REQUEST_TIMEOUT_MS,
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
                DELIVERY_TIMEOUT_MS,
                ProducerConfig.MAX_BLOCK_MS_CONFIG,
                DELIVERY_TIMEOUT_MS / 2)));
    }

    private CompletableFuture<?> send(KafkaSender current, Write write) {
        WorkloadJournal journal = workload.journal;
        CheckedValue value = write.value();
        boolean tombstone = write.details().has("tombstone");
        var record = new ProducerRecord<>(
                topic.name(), write.partition().partition(), value.keyBytes(), tombstone ? null : value.encode());
        if (tombstone) {
            record.headers().add(WorkloadJournal.TOMBSTONE_HEADER, value.encode());
        }
        var partition = topic.recorded(write.partition());
        EventPayload request = WorkloadJournal.sendRequest(partition, value.value());
        long process = journal.newProcess();
        journal.recorder()
                .invoke(
                        process,
                        "send",
                        request,
                        write.details()
                                .with("untimed", true)
                                .with("pid", producerId)
                                .with("prog", program++));
        return current.send(record).whenComplete((written, failure) -> {
            if (failure == null) {
                journal.recorder()
                        .ok(
                                process,
                                "send",
                                WorkloadJournal.sent(partition, written.offset(), value.value()),
                                Details.NONE);
                workload.activity.add(ACKNOWLEDGED, 1);
            } else {
                journal.failed(process, "send", request, Details.NONE, failure);
            }
        });
    }

    /** Closes the current producer. The next write opens a new one. */
    @Override
    public void close() {
        if (sender != null) {
            sender.abandon();
            sender = null;
        }
    }
}
