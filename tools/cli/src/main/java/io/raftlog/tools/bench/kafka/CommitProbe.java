package io.raftlog.tools.bench.kafka;

import io.raftlog.tools.bench.Latency;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Measures the offset commit latency of a consumer group that takes no part in the transactions.
 */
final class CommitProbe {
    private final Map<String, Object> settings;
    private final String topic;

    /** @param topic any existing topic */
    CommitProbe(Map<String, Object> connection, String topic) {
        this.settings = new HashMap<>(connection);
        this.topic = topic;
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, "bench-commits");
        settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    }

    /**
     * Commits offsets in a loop until {@code stopped} is true, and returns the latencies. Measures at least one commit.
     */
    Latency runUntil(BooleanSupplier stopped) {
        Histogram latencies = Latency.newHistogram();
        TopicPartition partition = new TopicPartition(topic, 0);
        Map<TopicPartition, OffsetAndMetadata> offset = Map.of(partition, new OffsetAndMetadata(0));
        try (Consumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.commitSync(offset); // Not measured, because the first commit includes the coordinator lookup.
            do {
                long startNanos = System.nanoTime();
                consumer.commitSync(offset);
                latencies.recordValue(System.nanoTime() - startNanos);
            } while (!stopped.getAsBoolean());
        }
        return Latency.of(latencies);
    }
}
