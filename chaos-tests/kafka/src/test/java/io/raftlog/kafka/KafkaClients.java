package io.raftlog.kafka;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates Kafka's Java clients for a cluster. Tests use them to write an application's input and read its output. */
record KafkaClients(String servers, Map<String, ?> security) {
    static final Duration DEADLINE = Duration.ofSeconds(100);

    KafkaClients(String servers) {
        this(servers, Map.of());
    }

    KafkaProducer<String, String> producer() {
        return producer(Map.of());
    }

    KafkaProducer<String, String> producer(Map<String, Object> settings) {
        return new KafkaProducer<>(with(settings), new StringSerializer(), new StringSerializer());
    }

    Admin admin() {
        return Admin.create(with(Map.of()));
    }

    /** Reads the committed records of a topic from its beginning, without a group, until the predicate holds. */
    List<ConsumerRecord<String, String>> read(String topic, Predicate<List<ConsumerRecord<String, String>>> condition) {
        List<ConsumerRecord<String, String>> read = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = consumer("read_committed")) {
            List<TopicPartition> partitions = partitions(consumer, topic);
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            long deadline = System.nanoTime() + DEADLINE.toNanos();
            while (!condition.test(read)) {
                if (System.nanoTime() > deadline) {
                    throw new AssertionError(
                            "the condition is still false after " + DEADLINE + " and " + read.size() + " records");
                }
                consumer.poll(Duration.ofMillis(200)).forEach(read::add);
            }
        }
        return read;
    }

    /**
     * Reads all committed records of a topic. Blocks until open transactions have ended, which may take until their
     * timeout.
     */
    List<ConsumerRecord<String, String>> readCommitted(String topic) {
        try (KafkaConsumer<String, String> all = consumer("read_uncommitted");
                KafkaConsumer<String, String> consumer = consumer("read_committed")) {
            List<TopicPartition> partitions = partitions(consumer, topic);
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = all.endOffsets(partitions);
            List<ConsumerRecord<String, String>> read = new ArrayList<>();
            long deadline = System.nanoTime() + DEADLINE.toNanos();
            while (!partitions.stream().allMatch(partition -> consumer.position(partition) >= ends.get(partition))) {
                if (System.nanoTime() > deadline) {
                    throw new AssertionError("a transaction is open: committed records of " + topic + " end at "
                            + consumer.endOffsets(partitions) + " of " + ends);
                }
                consumer.poll(Duration.ofMillis(200)).forEach(read::add);
            }
            return read;
        }
    }

    /** All that a consumer sees of the committed records, in the order of partitions and offsets. */
    List<String> rows(String topic) {
        return readCommitted(topic).stream()
                .sorted(Comparator.comparingInt(ConsumerRecord::partition))
                .map(record -> Arrays.asList(
                                record.partition(),
                                record.offset(),
                                record.timestampType(),
                                record.timestamp(),
                                record.key(),
                                record.value(),
                                record.headers())
                        .toString())
                .toList();
    }

    /** Waits until the partitions of a new topic have leaders. Kafka would refuse a first batch, and take the second. */
    void awaitLeaders(String topic) {
        await().atMost(DEADLINE).ignoreExceptions().untilAsserted(() -> readCommitted(topic));
    }

    /**
     * Repeats an action until the topic's end offsets change. Uncommitted records count, so the application that wrote
     * them may still have a transaction open when this method returns.
     */
    void untilWritten(String topic, Runnable action) {
        try (KafkaConsumer<String, String> all = consumer("read_uncommitted")) {
            List<TopicPartition> partitions = partitions(all, topic);
            all.assign(partitions);
            Map<TopicPartition, Long> before = all.endOffsets(partitions);
            await().atMost(DEADLINE).pollInterval(Duration.ofMillis(10)).until(() -> {
                action.run();
                return !all.endOffsets(partitions).equals(before);
            });
        }
    }

    /**
     * Removes the members of a killed application from its group, which would otherwise wait for the session timeout of
     * 45 seconds.
     */
    void removeMembers(String group) throws Exception {
        try (Admin admin = admin()) {
            admin.removeMembersFromConsumerGroup(group, new RemoveMembersFromConsumerGroupOptions())
                    .all()
                    .get();
        }
    }

    private static List<TopicPartition> partitions(KafkaConsumer<String, String> consumer, String topic) {
        return consumer.partitionsFor(topic).stream()
                .map(partition -> new TopicPartition(topic, partition.partition()))
                .toList();
    }

    private KafkaConsumer<String, String> consumer(String isolation) {
        return new KafkaConsumer<>(
                with(Map.of("isolation.level", isolation)), new StringDeserializer(), new StringDeserializer());
    }

    Map<String, Object> with(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putAll(security);
        all.put("bootstrap.servers", servers);
        return all;
    }
}
