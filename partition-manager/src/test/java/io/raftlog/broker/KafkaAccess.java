package io.raftlog.broker;

import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates Kafka Java clients for a test cluster. Each client bootstraps from a single node. */
record KafkaAccess(TestCluster nodes) {
    Admin admin(int node) {
        return Admin.create(settings(node, Map.of()));
    }

    KafkaProducer<String, String> producer(int node, Map<String, Object> settings) {
        return new KafkaProducer<>(settings(node, settings), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(int node, Map<String, Object> settings) {
        Map<String, Object> all = settings(node, settings);
        // Use a short fetch wait, because closing a consumer waits for its pending fetch.
        all.putIfAbsent("fetch.max.wait.ms", 50);
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    Map<String, Object> settings(int node, Map<String, Object> more) {
        Map<String, Object> all = new HashMap<>(more);
        all.putIfAbsent("retry.backoff.ms", 20);
        all.put(
                "bootstrap.servers",
                nodes.node(node).kafkaAddress().map(NodeAddress::toString).orElseThrow());
        return all;
    }

    static <T> T get(Future<T> future) throws Exception {
        return future.get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Polls until {@code count} records have been read. Returns fewer records after a timeout. */
    static <K, V> List<ConsumerRecord<K, V>> read(KafkaConsumer<K, V> consumer, int count) {
        List<ConsumerRecord<K, V>> read = new ArrayList<>();
        long deadline = System.nanoTime() + TestCluster.TIMEOUT.toNanos();
        while (read.size() < count && System.nanoTime() < deadline) {
            consumer.poll(Duration.ofMillis(200)).forEach(read::add);
        }
        return read;
    }
}
