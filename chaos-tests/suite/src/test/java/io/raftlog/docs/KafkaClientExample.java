package io.raftlog.docs;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The example for Kafka's Java client in docs/tutorial/first-application.md. The code between the markers must match
 * that page exactly.
 */
final class KafkaClientExample {
    private KafkaClientExample() {}

    // page begins
    static String kafkaClient(String cluster) throws Exception { // e.g. "127.0.0.1:9092"
        var settings = Map.<String, Object>of(
                "bootstrap.servers", cluster, "group.id", "audit", "auto.offset.reset", "earliest");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("visits", "ann", "/home")).get();
        }
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("visits"));
            while (true) {
                for (var visit : consumer.poll(Duration.ofSeconds(1))) {
                    return visit.key() + " saw " + visit.value();
                }
            }
        }
    }
    // page ends
}
