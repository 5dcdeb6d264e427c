package io.raftlog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.integration.KafkaSerde;
import java.util.List;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

class KafkaSerdeTest {
    @Test
    void topicAndHeadersReachKafkasSerializersAlsoThroughMap() {
        Serde<String> serde =
                KafkaSerde.of(new SubjectWriter(), new SubjectReader()).map(text -> text, text -> text);
        Header own = Header.of("own", "kept");

        var read = roundTrip(
                serde,
                serde,
                ProducerRecord.of("orders", "ann", "tea").withHeaders(List.of(Header.of("subject", "stale"), own)));

        assertThat(List.of(read, read)).map(ConsumerRecord::value).containsOnly("tea from orders as orders-value");
        assertThat(read.headers()).containsExactly(own, Header.of("subject", "orders-value"));
    }

    @Test
    void aSerializerThatReturnsNullWritesATombstone() {
        var read = roundTrip(
                KafkaSerde.writing((topic, value) -> null),
                KafkaSerde.reading(new SubjectReader()),
                ProducerRecord.of("orders", "ann", "deleted"));

        assertThat(read.value()).isNull();
    }

    private static ConsumerRecord<String, String> roundTrip(
            Serde<String> writing, Serde<String> reading, ProducerRecord<String, String> record) {
        try (var orders = new Orders();
                var producer =
                        orders.client().producer(Serdes.string(), writing).build();
                var consumer =
                        orders.client().consumer(Serdes.string(), reading).build()) {
            producer.send(record).join();
            consumer.assignTopic("orders");
            return Orders.read(consumer, 1).get(0);
        }
    }

    private static final class SubjectWriter extends StringSerializer {
        @Override
        public byte[] serialize(String topic, Headers headers, String value) {
            headers.remove("subject").add("subject", (topic + "-value").getBytes(UTF_8));
            return serialize(topic, value);
        }
    }

    /** Removes the header that it has read, as Spring's JSON deserializer does. */
    private static final class SubjectReader extends StringDeserializer {
        @Override
        public String deserialize(String topic, Headers headers, byte[] bytes) {
            String subject = new String(headers.lastHeader("subject").value(), UTF_8);
            headers.remove("subject");
            return deserialize(topic, bytes) + " from " + topic + " as " + subject;
        }
    }
}
