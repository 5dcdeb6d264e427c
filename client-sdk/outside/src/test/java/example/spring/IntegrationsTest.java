package example.spring;

import static org.assertj.core.api.Assertions.assertThat;

import example.Shop;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.raftlog.client.Header;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.integration.KafkaSerde;
import io.raftlog.client.integration.MicrometerMetrics;
import io.raftlog.client.integration.OpenTelemetryTracing;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.record.CompressionCodec;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.serializer.ParseStringDeserializer;
import org.springframework.kafka.support.serializer.ToStringSerializer;

@RaftlogCluster(nodes = 1)
class IntegrationsTest {
    @Test
    void serializersMetricsAndTracesWorkInSpringsVersions(ClusterControl cluster) {
        var meters = new SimpleMeterRegistry();
        var tracer = SdkTracerProvider.builder().addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()));
        var telemetry =
                OpenTelemetrySdk.builder().setTracerProvider(tracer.build()).build();
        var config = cluster.clientConfig()
                .withObserver(new OpenTelemetryTracing(telemetry))
                .withObserver(new MicrometerMetrics(meters));
        var serde = KafkaSerde.of(new ToStringSerializer<>(), new ParseStringDeserializer<String>(text -> text));

        try (var client = RaftlogClient.connect(config)) {
            var order = Shop.order(client, serde, CompressionCodec.NONE);

            assertThat(order.value()).isEqualTo("2 teas");
            assertThat(order.headers()).map(Header::key).containsExactly("traceparent", ToStringSerializer.VALUE_TYPE);
            assertThat(meters.get("raftlog.client.send").timer().count()).isEqualTo(1);
        }
    }
}
