package io.raftlog.client;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.raftlog.client.integration.MicrometerMetrics;
import io.raftlog.client.integration.OpenTelemetryTracing;
import io.raftlog.client.internal.RoutedClient;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests metrics and traces. Every test also has an observer that throws, which must affect nothing. */
@Timeout(60)
class ClientObserverTest extends BillingGroup {
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final InMemorySpanExporter spans = InMemorySpanExporter.create();
    private final OpenTelemetrySdk telemetry = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(spans))
                    .build())
            .build();
    private final OpenTelemetryTracing tracing = new OpenTelemetryTracing(telemetry);
    private final RaftlogClient observed;
    private final Producer<String, String> producer;

    ClientObserverTest() {
        super(1, 1);
        cluster.createTopic("next", 1);
        coordinator.endTransactionsWith(cluster::end);
        coordinator.existing(cluster::has);
        ClientConfig config = cluster.config()
                .withObserver(tracing)
                .withObserver(new Broken())
                .withObserver(new MicrometerMetrics(meters));
        observed = RoutedClient.connect(config, cluster.clock(), router -> coordinator);
        producer = observed.producer(Serdes.string(), Serdes.string()).build();
    }

    @AfterEach
    void everySendHasCompleted() {
        observed.close();
        assertThat(meters.get("raftlog.client.pending").gauge().value()).isZero();
    }

    @Test
    void everySendIsCountedWithItsOutcome() {
        producer.send("orders", "ann", "tea");
        assertThat(producer.trySend(ProducerRecord.of("orders", "tea"))).isPresent();
        producer.send("missing", "ann", "tea");
        await().until(() ->
                producer.trySend(ProducerRecord.of("missing", "tea")).isPresent());
        Serde<String> numbers = Serdes.int32().map(String::valueOf, Integer::valueOf);
        assertThatThrownBy(() -> observed.producer(numbers, numbers).build().send("orders", "1", "many"))
                .isInstanceOf(NumberFormatException.class);
        producer.flush();

        assertThat(count("send", "orders", "none")).isEqualTo(2);
        assertThat(count("send", "missing", "UNKNOWN_TOPIC")).isEqualTo(2);
        assertThat(count("send", "orders", "NumberFormatException")).isEqualTo(1);
    }

    @Test
    void aPollReportsItsRecordsAndTheLag() {
        Orders.joinAll(Orders.send(producer, 0, 10));

        Orders.read(billing().maxPollRecords(3).build(), 10);

        assertThat(meters.get("raftlog.client.received")
                        .tags("group", "billing", "topic", "orders")
                        .counter()
                        .count())
                .isEqualTo(10);
        assertThat(meters.get("raftlog.client.lag").summary().max()).isEqualTo(7);
    }

    @Test
    void theCurrentTraceReplacesThatOfTheHeaders() {
        var forwarded = ProducerRecord.of("orders", "ann", "tea")
                .withHeader(Header.of("traceparent", "00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01"))
                .withHeader(Header.of("tracestate", "old=1"));
        Span request = telemetry.getTracer("shop").spanBuilder("request").startSpan();
        String trace = request.getSpanContext().getTraceId();

        Context.root()
                .with(request)
                .wrapSupplier(() -> producer.send(forwarded))
                .get()
                .join();

        var read = Orders.read(billing().build(), 1).get(0);
        assertThat(read.headers())
                .singleElement()
                .asString()
                .matches("traceparent=00-" + trace + "-[0-9a-f]{16}-0[13]");
        assertThat(Span.fromContext(tracing.contextOf(read)).getSpanContext().getTraceId())
                .isEqualTo(trace);
    }

    @Test
    void aDeadLetterStaysInTheTraceOfItsRecord() {
        producer.send("orders", "ann", "many");

        billing()
                .handle(
                        order -> {
                            throw new IllegalArgumentException();
                        },
                        HandlerOptions.defaults().withRetryDelays().withDeadLetterTopic("next"));

        awaitSpans("send orders", "send orders > process orders (failed)", "send orders > send next");
        assertThat(count("process", "orders", "IllegalArgumentException")).isEqualTo(1);
    }

    @Test
    void theOutputOfAProcessorContinuesTheTraceAndSucceedsOnlyIfCommitted() {
        producer.send("orders", "ann", "tea");
        var attempts = new AtomicInteger();

        billing()
                .process(
                        (order, out) -> {
                            out.send("next", order.key(), order.value());
                            if (attempts.incrementAndGet() == 1) {
                                throw new IllegalStateException();
                            }
                        },
                        ProcessOptions.defaults().withRetryDelays(Duration.ofMillis(1)));

        awaitSpans(
                "send orders",
                "send orders > process orders (failed)",
                "send orders > process orders (failed) > send next (failed)",
                "send orders > process orders",
                "send orders > process orders > send next");
        assertThat(count("send", "next", "none")).isEqualTo(1);
    }

    @Test
    void outputThatIsUncommittedAtTheEndFails() {
        producer.send("orders", "stuck", "tea");
        producer.send("orders", "ann", "tea");
        Subscription running = billing()
                .process(
                        (order, out) -> {
                            if ("stuck".equals(order.key())) {
                                throw new IllegalStateException();
                            }
                            out.send("next", order.key(), order.value());
                        },
                        ProcessOptions.defaults().withConcurrency(2).withRetryDelays(Duration.ofMinutes(2)));
        await().ignoreExceptions().until(() -> count("process", "orders", "none") == 1);

        running.close();

        assertThat(count("send", "next", "CancellationException")).isEqualTo(1);
    }

    private ConsumerBuilder<String, String> billing() {
        return observed.consumer(Serdes.string(), Serdes.string())
                .group("billing")
                .topics("orders");
    }

    private long count(String timer, String topic, String error) {
        return meters.get("raftlog.client." + timer)
                .tags("topic", topic, "error", error)
                .timer()
                .count();
    }

    private void awaitSpans(String... paths) {
        await().untilAsserted(() ->
                assertThat(spans.getFinishedSpanItems()).map(this::path).containsExactlyInAnyOrder(paths));
    }

    private String path(SpanData span) {
        String name = span.getName() + (span.getStatus().getStatusCode() == StatusCode.ERROR ? " (failed)" : "");
        return spans.getFinishedSpanItems().stream()
                .filter(other -> other.getSpanId().equals(span.getParentSpanId()))
                .findFirst()
                .map(parent -> path(parent) + " > " + name)
                .orElse(name);
    }

    private static final class Broken implements ClientObserver {
        @Override
        public Completion onSend(String topic, List<Header> headers) {
            throw new IllegalStateException("broken");
        }

        @Override
        public void onReceive(String group, TopicPartition partition, int records, long lag) {
            throw new NoSuchMethodError("of another version of a library");
        }

        @Override
        public Completion onProcess(String group, ConsumerRecord<?, ?> record) {
            return failure -> {
                throw new IllegalStateException("broken");
            };
        }
    }
}
