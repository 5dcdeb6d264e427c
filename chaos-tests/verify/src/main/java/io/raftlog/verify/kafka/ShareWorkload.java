package io.raftlog.verify.kafka;

import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.QueueJournal;
import io.raftlog.verify.QueueWorkload;
import io.raftlog.verify.StopSignal;
import io.raftlog.verify.WorkloadClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** A worker of the queue, with Kafka's share consumer. From time to time it closes its consumer while that holds records. */
public final class ShareWorkload implements WorkloadClient {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LIFETIME = Duration.ofSeconds(45);

    /** All records of a poll wait for it, and their locks are not renewed. */
    private static final Duration SLOW_JOB = Duration.ofSeconds(1);

    private final int number;
    private final String servers;
    private final QueueJournal queue;
    private final StopSignal stop;

    /** @param number even for a worker that acquires exactly as many records as it asks for */
    private ShareWorkload(int number, String servers, QueueJournal queue, StopSignal stop) {
        this.number = number;
        this.servers = servers;
        this.queue = queue;
        this.stop = stop;
    }

    /** One queue with a worker of raftlog's client, and two of Kafka's. */
    public static WorkloadClient.Factory besideSdk(LocalCluster cluster) {
        return (plan, journal, stop) -> {
            var queue = new QueueJournal(plan, journal);
            return List.of(
                    new QueueWorkload(cluster.clientConfig(), queue, stop),
                    new ShareWorkload(1, cluster.kafkaServers(), queue, stop),
                    new ShareWorkload(2, cluster.kafkaServers(), queue, stop));
        };
    }

    @Override
    public String name() {
        return "share-consumer-" + number;
    }

    @Override
    public void run() throws InterruptedException {
        if (!queue.configured().await(POLL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
            return;
        }
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                servers,
                "group.id",
                queue.name(),
                "share.acknowledgement.mode",
                "explicit",
                "share.acquire.mode",
                number % 2 == 0 ? "record_limit" : "batch_optimized",
                "max.poll.records",
                100,
                "request.timeout.ms",
                (int) COMMIT_TIMEOUT.toMillis());
        long endNanos = System.nanoTime() + number * LIFETIME.toNanos();
        try (var consumer =
                new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(queue.topics());
            ConsumerRecords<byte[], byte[]> records = ConsumerRecords.empty();
            while (!stop.requested() && endNanos - System.nanoTime() > 0) {
                work(consumer, records);
                records = consumer.poll(POLL_TIMEOUT);
            }
        } catch (TimeoutException whileClosing) {
            // The records of this consumer come again.
        }
    }

    private void work(ShareConsumer<byte[], byte[]> consumer, ConsumerRecords<byte[], byte[]> records)
            throws InterruptedException {
        if (records.isEmpty()) {
            return;
        }
        List<ConsumerRecord<byte[], byte[]>> accepted = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            QueueJournal.Outcome outcome = queue.delivered(
                    KafkaReader.read(record), record.deliveryCount().orElseThrow());
            if (outcome == QueueJournal.Outcome.SUCCEEDS_SLOWLY) {
                Thread.sleep(SLOW_JOB.toMillis());
            }
            boolean accepts = outcome != QueueJournal.Outcome.FAILS;
            consumer.acknowledge(record, accepts ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
            if (accepts) {
                accepted.add(record);
            }
        }
        Map<TopicPartition, Optional<KafkaException>> results = new HashMap<>();
        consumer.commitSync(COMMIT_TIMEOUT)
                .forEach((partition, failure) -> results.put(partition.topicPartition(), failure));
        for (ConsumerRecord<byte[], byte[]> record : accepted) {
            int count = record.deliveryCount().orElseThrow();
            Optional<KafkaException> failure = results.get(new TopicPartition(record.topic(), record.partition()));
            if (failure != null && failure.isEmpty()) {
                queue.accepted("kafka", KafkaReader.read(record), count);
            } else if (failure == null || !(failure.get() instanceof InvalidRecordStateException)) {
                // The consumer has lost its leader or its session. A lock that the cluster has ended is no such excuse.
                queue.dropped(KafkaReader.read(record), count);
            }
        }
    }
}
