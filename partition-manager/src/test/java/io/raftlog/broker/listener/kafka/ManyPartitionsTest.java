package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests Kafka's consumer against a node that leads a large number of partitions. */
class ManyPartitionsTest {
    private static final int PARTITIONS = 1_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic topic = node.topic("t", PARTITIONS);
    private final EventLoops loops = new EventLoops(1);

    @AfterEach
    void releaseLoops() {
        loops.release();
    }

    @Test
    void aConsumerReadsEachRecordOnceAndNamesItsPartitionsOnce() throws Exception {
        Map<Integer, Integer> written = new HashMap<>();
        CompletableFuture<NodeAddress> address = new CompletableFuture<>();
        try (Liveness liveness = MemoryBackend.livenessWithoutPeers();
                KafkaListener listener = KafkaListener.start(
                        new NodeAddress("127.0.0.1", 0),
                        loops,
                        InstantSource.system(),
                        node.budgets,
                        ServerTls.off(),
                        Optional.empty(),
                        MemoryBackend.of(
                                node,
                                liveness,
                                address::join,
                                new Api(Authorizer.ALLOW_ALL, node.gate, NodeMeter.NONE)));
                KafkaConsumer<byte[], byte[]> consumer = consumer(address, listener)) {
            List<TopicPartition> all = IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition("t", partition))
                    .toList();
            consumer.assign(all);
            all.forEach(partition -> consumer.seek(partition, 0));
            IntStream.range(0, 3 * PARTITIONS).forEach(i -> write(i % PARTITIONS, written));
            Map<Integer, Integer> first = read(consumer, 3 * PARTITIONS);
            double requests = total(consumer, "request-total");
            double bytes = total(consumer, "outgoing-byte-total");

            IntStream.range(0, 100).forEach(i -> write(7 * i, written));
            Map<Integer, Integer> second = read(consumer, 100);

            second.forEach((partition, records) -> first.merge(partition, records, Integer::sum));
            assertThat(first).isEqualTo(written);
            assertThat((total(consumer, "outgoing-byte-total") - bytes) / (total(consumer, "request-total") - requests))
                    .as("bytes of a request")
                    .isLessThan(10 * PARTITIONS);
        }
    }

    private void write(int partition, Map<Integer, Integer> written) {
        node.host(topic.partitionId(partition)).append(MemoryNode.batch(1_000));
        written.merge(partition, 1, Integer::sum);
    }

    /** @return the number of records read from each partition */
    private static Map<Integer, Integer> read(KafkaConsumer<byte[], byte[]> consumer, int count) {
        Map<Integer, Integer> read = new HashMap<>();
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (read.values().stream().mapToInt(Integer::intValue).sum() < count && System.nanoTime() < deadline) {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> read.merge(record.partition(), 1, Integer::sum));
        }
        return read;
    }

    private static KafkaConsumer<byte[], byte[]> consumer(
            CompletableFuture<NodeAddress> address, KafkaListener listener) {
        address.complete(listener.address());
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        listener.address().toString(),
                        // Time does not advance in a MemoryNode, so a long poll would never expire.
                        "fetch.max.wait.ms",
                        0),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
    }

    private static double total(KafkaConsumer<?, ?> consumer, String metric) {
        return consumer.metrics().entrySet().stream()
                .filter(one -> one.getKey().name().equals(metric)
                        && one.getKey().group().equals("consumer-metrics"))
                .mapToDouble(one -> (Double) one.getValue().metricValue())
                .sum();
    }
}
