package io.raftlog.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.raftlog.client.integration.KafkaSerde;
import io.raftlog.client.integration.MicrometerMetrics;
import io.raftlog.client.integration.OpenTelemetryTracing;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.avro.message.RawMessageDecoder;
import org.apache.avro.message.RawMessageEncoder;
import org.apache.kafka.common.serialization.Serializer;
import org.junit.jupiter.api.Test;

/** Runs the examples of docs/how-to/sdk.md that need optional libraries. */
class GuideExamplesTest {
    // page begins
    static RecordMetadata placeAvroOrder(RaftlogClient client, Serializer<Object> avro) {
        avro.configure(Map.of("schema.registry.url", "http://localhost:8081"), /* isKey= */ false);
        Schema schema =
                SchemaBuilder.record("Order").fields().requiredInt("teas").endRecord();
        GenericRecord order = new GenericRecordBuilder(schema).set("teas", 2).build();
        try (var producer =
                client.producer(Serdes.string(), KafkaSerde.writing(avro)).build()) {
            return producer.send("orders", "ann", order).join();
        }
    }
    // page ends

    // page begins
    static RaftlogClient connect(String servers, MeterRegistry meters, OpenTelemetry telemetry) {
        return RaftlogClient.connect(ClientConfig.of(servers)
                .withObserver(new OpenTelemetryTracing(telemetry)) // needs opentelemetry-api
                .withObserver(new MicrometerMetrics(meters))); // needs micrometer-core
    }
    // page ends

    @Test
    void anAvroOrderIsWrittenTracedAndCounted() {
        var meters = new SimpleMeterRegistry();
        var tracer = SdkTracerProvider.builder().addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()));
        var telemetry =
                OpenTelemetrySdk.builder().setTracerProvider(tracer.build()).build();
        var avro = new AvroByTopic();
        try (var orders = new Orders();
                var client = connect(orders.cluster().node(1).address().toString(), meters, telemetry);
                var consumer = client.consumer(Serdes.string(), KafkaSerde.reading(avro::read))
                        .build()) {
            placeAvroOrder(client, avro::write);
            consumer.assignTopic("orders");

            var order = Orders.read(consumer, 1).get(0);

            assertThat(order.value()).hasToString("{\"teas\": 2}");
            assertThat(order.headers()).map(Header::key).containsExactly("traceparent");
            assertThat(meters.get("raftlog.client.send").timer().count()).isEqualTo(1);
        }
    }

    /** Stands in for the serializers of a schema registry, which file a schema under the name of the topic. */
    private static final class AvroByTopic {
        private final Map<String, Schema> schemas = new HashMap<>();

        byte[] write(String topic, Object value) {
            Schema schema = ((GenericRecord) value).getSchema();
            schemas.put(topic, schema);
            try (var bytes = new ByteArrayOutputStream()) {
                new RawMessageEncoder<>(GenericData.get(), schema).encode(value, bytes);
                return bytes.toByteArray();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        Object read(String topic, byte[] bytes) {
            try {
                return new RawMessageDecoder<>(GenericData.get(), schemas.get(topic)).decode(bytes);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
