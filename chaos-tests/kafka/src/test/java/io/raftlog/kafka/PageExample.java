package io.raftlog.kafka;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;

/**
 * The Java examples of {@code docs/how-to/kafka-clients.md}. The code between the two markers must match that page
 * exactly.
 */
final class PageExample {
    private PageExample() {}

    // page begins
    static KafkaStreams countVisits(String cluster, String folder) { // "127.0.0.1:9092", "/var/lib/counter"
        var builder = new StreamsBuilder();
        builder.stream("visits", Consumed.with(Serdes.String(), Serdes.String()))
                .groupByKey()
                .count(Materialized.as("counts"))
                .toStream()
                .to("visits-by-user", Produced.with(Serdes.String(), Serdes.Long()));
        var settings = new Properties();
        settings.putAll(Map.of("bootstrap.servers", cluster, "application.id", "counter"));
        settings.putAll(Map.of("state.dir", folder, "commit.interval.ms", 1_000));
        var streams = new KafkaStreams(builder.build(), settings);
        streams.start();
        return streams;
    }

    /** Writes one receipt for each payment. After any failure, run it again, here or on another machine. */
    static void writeReceipts(String cluster, int instance, BooleanSupplier running) { // "127.0.0.1:9092"
        var reading = new HashMap<String, Object>(Map.of("bootstrap.servers", cluster, "group.id", "receipts"));
        reading.putAll(Map.of("auto.offset.reset", "earliest", "enable.auto.commit", false));
        reading.put("isolation.level", "read_committed");
        var writing = Map.<String, Object>of("bootstrap.servers", cluster, "transactional.id", "receipts-" + instance);
        try (var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
                var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions(); // aborts what an earlier producer with this id has left open
            consumer.subscribe(List.of("payments"));
            while (running.getAsBoolean()) {
                var payments = consumer.poll(Duration.ofSeconds(1));
                producer.beginTransaction();
                for (var payment : payments) {
                    producer.send(new ProducerRecord<>("receipts", payment.key(), "paid " + payment.value()));
                }
                producer.sendOffsetsToTransaction(payments.nextOffsets(), consumer.groupMetadata());
                producer.commitTransaction();
            }
        }
    }
    // page ends
}
