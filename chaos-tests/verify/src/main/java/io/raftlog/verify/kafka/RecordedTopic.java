package io.raftlog.verify.kafka;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Read;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.verify.ReadRecord;
import io.raftlog.verify.WorkloadJournal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * A topic whose operations are recorded in the history. Failed operations throw {@link RaftlogException}. The topic may
 * be deleted and recreated, and the history gives each incarnation its own name, such as {@code name~1}. The checker
 * therefore reports a record from an earlier incarnation as a phantom: a record that was never sent to this topic.
 *
 * <p>Confined to one thread.
 */
final class RecordedTopic {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /** Runs a poll and handles its records. */
    interface Poller {
        void poll(Supplier<ConsumerRecords<byte[], byte[]>> poll);
    }

    private final KafkaLibrary library;
    private final WorkloadJournal journal;
    private final String name;
    private final int partitionCount;
    private final int replicas;

    private int incarnation;
    private boolean usable;
    private boolean expiring;
    private boolean startMayMove;

    /**
     * The id of the existing topic with this name, which must be deleted before the next incarnation is created. Null
     * if there is none.
     */
    private @Nullable Uuid id;

    RecordedTopic(KafkaLibrary library, WorkloadJournal journal, String name, int partitionCount, int replicas) {
        this.library = library;
        this.journal = journal;
        this.name = name;
        this.partitionCount = partitionCount;
        this.replicas = replicas;
    }

    String name() {
        return name;
    }

    List<TopicPartition> partitions() {
        return IntStream.range(0, partitionCount)
                .mapToObj(partition -> new TopicPartition(name, partition))
                .toList();
    }

    /** Whether the topic's creation was acknowledged, and its deletion has not been requested. */
    boolean isUsable() {
        return usable;
    }

    /**
     * Returns the partition as the history names it. The topic's name gets a suffix, such as {@code ~1}, that changes
     * each time the topic is recreated.
     */
    io.raftlog.model.TopicPartition recorded(TopicPartition partition) {
        return new io.raftlog.model.TopicPartition(name + "~" + incarnation, partition.partition());
    }

    /**
     * Creates the topic anew, as its next incarnation. Retention is unlimited unless the settings specify a retention
     * time. An existing topic is not reused, because a producer may have auto-created it with the wrong settings. If
     * the topic exists, this method fails, and the caller must call {@link #delete}.
     */
    void create(Map<String, String> settings) {
        var topic = KafkaLibrary.newTopic(name, partitionCount, replicas, settings);
        try {
            id = administer(
                    "create-topic", admin -> admin.createTopics(List.of(topic)).topicId(name));
        } catch (RaftlogException e) {
            if (e.code() == ErrorCode.TOPIC_EXISTS) {
                id = describe().topicId();
            }
            throw e;
        }
        incarnation++;
        usable = true;
        expiring = settings.containsKey(TopicConfig.RETENTION_MS_CONFIG);
        startMayMove = expiring;
    }

    /**
     * Deletes the topic by its id, so that a request that arrives late cannot delete the next incarnation. Does nothing
     * if there is no topic to delete.
     */
    void delete() {
        usable = false;
        if (id != null) {
            TopicCollection topics = TopicCollection.ofTopicIds(List.of(id));
            try {
                administer(
                        "delete-topic",
                        admin -> admin.deleteTopics(topics).all().thenApply(done -> true));
            } catch (RaftlogException e) {
                if (e.code() != ErrorCode.UNKNOWN_TOPIC) {
                    throw e;
                }
            }
            id = null;
        }
    }

    TopicDescription describe() {
        return administer(
                "describe-topic",
                admin -> admin.describeTopics(List.of(name))
                        .allTopicNames()
                        .thenApply(topics -> Objects.requireNonNull(topics.get(name))));
    }

    /** @param starts the new log start offset of each partition */
    void trim(Map<TopicPartition, Long> starts) {
        startMayMove = true;
        Map<TopicPartition, RecordsToDelete> request = new HashMap<>();
        starts.forEach((partition, start) -> request.put(partition, RecordsToDelete.beforeOffset(start)));
        record(
                "trim",
                offsets(starts),
                Details.NONE,
                () -> library.administer(
                        admin -> admin.deleteRecords(request).all().thenApply(done -> true)),
                done -> offsets(starts));
    }

    Map<TopicPartition, Long> logStarts(Consumer<byte[], byte[]> consumer) {
        return record(
                "begin",
                EventPayload.NOTHING,
                Details.of("retention", expiring),
                () -> consumer.beginningOffsets(partitions()),
                this::offsets);
    }

    /**
     * Reads the whole topic as its final scan, and returns the number of records. Nothing may be written afterwards.
     */
    long scan() {
        Map<String, List<Read>> reads = new LinkedHashMap<>();
        Map<String, List<Long>> epochStarts = new LinkedHashMap<>();
        long process = journal.newProcess();
        journal.recorder().invoke(process, "final", WorkloadJournal.polling(), Details.NONE);
        try {
            KafkaFailures.run(() -> scanInto(reads, epochStarts));
        } catch (RaftlogException e) {
            journal.failed(process, "final", WorkloadJournal.polling(), Details.NONE, e);
            throw e;
        }
        journal.recorder()
                .ok(process, "final", EventPayload.of(new MicroOp.Polled(reads)), Details.of("epochs", epochStarts));
        return reads.values().stream().mapToLong(List::size).sum();
    }

    private void scanInto(Map<String, List<Read>> reads, Map<String, List<Long>> epochStarts) {
        Map<String, Optional<Integer>> epochs = new HashMap<>();
        try (Consumer<byte[], byte[]> consumer =
                library.consumer(Map.of(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest"))) {
            consumer.assign(partitions());
            partitions().forEach(partition -> reads.put(key(partition), new ArrayList<>()));
            readToEnd(
                    consumer,
                    poll -> poll.get().forEach(record -> {
                        String key = key(new TopicPartition(name, record.partition()));
                        reads.computeIfAbsent(key, k -> new ArrayList<>())
                                .add(new Read(record.offset(), WorkloadJournal.value(read(record))));
                        if (!record.leaderEpoch().equals(epochs.put(key, record.leaderEpoch()))) {
                            epochStarts
                                    .computeIfAbsent(key, k -> new ArrayList<>())
                                    .add(record.offset());
                        }
                    }));
            if (startMayMove) {
                // Drop the records below the current log start: a deletion during the scan may have left a gap among
                // them.
                logStarts(consumer)
                        .forEach((partition, start) -> reads.getOrDefault(key(partition), new ArrayList<>())
                                .removeIf(read -> read.offset() < start));
            }
        }
    }

    /** Polls until the consumer is assigned all partitions and has reached their current end offsets. */
    void readToEnd(Consumer<byte[], byte[]> consumer, Poller poller) {
        // Querying the end offsets also makes the consumer find the current leaders. That matters because a former
        // leader may still have a deleted topic of the same name.
        Map<TopicPartition, Long> ends = consumer.endOffsets(partitions());
        long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
        do {
            if (System.nanoTime() - deadline > 0) {
                throw new org.apache.kafka.common.errors.TimeoutException(name + " was not read up to " + ends);
            }
            poller.poll(() -> consumer.poll(POLL_TIMEOUT));
        } while (!consumer.assignment().containsAll(ends.keySet())
                || ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue()));
    }

    ReadRecord read(ConsumerRecord<byte[], byte[]> record) {
        return KafkaReader.read(recorded(new TopicPartition(name, record.partition())), record);
    }

    EventPayload offsets(Map<TopicPartition, Long> offsets) {
        Map<io.raftlog.model.TopicPartition, Long> recorded = new HashMap<>();
        offsets.forEach((partition, offset) -> recorded.put(recorded(partition), offset));
        return WorkloadJournal.offsets(recorded);
    }

    /** Records a call of Kafka's client as an operation of the history. */
    <T> T record(
            String function,
            EventPayload payload,
            Details details,
            Supplier<T> call,
            Function<T, EventPayload> response) {
        long process = journal.newProcess();
        journal.recorder().invoke(process, function, payload, details);
        try {
            T result = KafkaFailures.translating(call);
            journal.recorder().ok(process, function, response.apply(result), Details.NONE);
            return result;
        } catch (RaftlogException e) {
            journal.failed(process, function, payload, Details.NONE, e);
            throw e;
        }
    }

    private <T> T administer(String function, Function<Admin, KafkaFuture<T>> request) {
        return record(
                function,
                EventPayload.json(name),
                Details.NONE,
                () -> library.administer(request),
                result -> EventPayload.NOTHING);
    }

    private String key(TopicPartition partition) {
        return recorded(partition).toString();
    }
}
