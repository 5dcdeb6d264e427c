package io.raftlog.tools.bench.kafka;

import io.raftlog.tools.bench.Latency;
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
 * A consumer group that has nothing to do with the transactions, and commits one offset after the other: what it waits
 * longer than alone is what they cost others.
 *
 * @param topic any that exists
 */
record CommitProbe(String servers, String topic) {
    /** How long each commit takes until then; at least one is measured. */
    Latency until(BooleanSupplier ended) {
        Histogram latencies = Latency.newHistogram();
        Map<String, Object> settings = Map.of(
                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG,
                servers,
                ConsumerConfig.GROUP_ID_CONFIG,
                "bench-commits",
                ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
                false);
        TopicPartition partition = new TopicPartition(topic, 0);
        Map<TopicPartition, OffsetAndMetadata> offset = Map.of(partition, new OffsetAndMetadata(0));
        try (Consumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.commitSync(offset); // also looks for the group's coordinator
            do {
                long since = System.nanoTime();
                consumer.commitSync(offset);
                latencies.recordValue(System.nanoTime() - since);
            } while (!ended.getAsBoolean());
        }
        return Latency.of(latencies);
    }
}
