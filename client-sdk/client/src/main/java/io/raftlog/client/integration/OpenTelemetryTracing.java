package io.raftlog.client.integration;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.raftlog.client.ClientObserver;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Header;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Carries traces from producers to consumers in record headers. Each send and each attempt of a handler is a span,
 * named by OpenTelemetry's semantic conventions for messaging. Needs {@code opentelemetry-api}.
 *
 * <p>Thread-safe.
 */
public final class OpenTelemetryTracing implements ClientObserver {
    private static final TextMapGetter<List<Header>> LAST_HEADER = new LastHeader();

    private final Tracer tracer;
    private final TextMapPropagator propagator;

    /** Uses the propagators of {@code openTelemetry}, or W3C Trace Context if it has none. */
    public OpenTelemetryTracing(OpenTelemetry openTelemetry) {
        TextMapPropagator configured = openTelemetry.getPropagators().getTextMapPropagator();
        this.tracer = openTelemetry.getTracer("io.raftlog.client");
        this.propagator = configured.fields().isEmpty() ? W3CTraceContextPropagator.getInstance() : configured;
    }

    /** Returns the context in which a record was sent, so that a poll loop can continue its trace. */
    public Context contextOf(ConsumerRecord<?, ?> record) {
        return propagator.extract(Context.root(), record.headers(), LAST_HEADER);
    }

    @Override
    public Completion onSend(String topic, List<Header> headers) {
        // A record that is forwarded outside any span, such as a dead letter, stays in the trace of its headers.
        Context parent = Span.current().getSpanContext().isValid()
                ? Context.current()
                : propagator.extract(Context.current(), headers, LAST_HEADER);
        Span span = span("send", SpanKind.PRODUCER, topic, parent).startSpan();
        headers.removeIf(header -> propagator.fields().contains(header.key()));
        propagator.inject(parent.with(span), headers, (carrier, key, value) -> headers.add(Header.of(key, value)));
        return failure -> end(span, failure);
    }

    @Override
    @SuppressWarnings("MustBeClosedChecker") // The completion closes the scope, on the same thread.
    public Completion onProcess(String group, ConsumerRecord<?, ?> record) {
        Context parent = contextOf(record);
        Span span = span("process", SpanKind.CONSUMER, record.topic(), parent)
                .setAttribute("messaging.consumer.group.name", group)
                .setAttribute("messaging.destination.partition.id", Integer.toString(record.partition()))
                .setAttribute("messaging.raftlog.offset", record.offset())
                .startSpan();
        Scope scope = parent.with(span).makeCurrent();
        return failure -> {
            scope.close();
            end(span, failure);
        };
    }

    private SpanBuilder span(String operation, SpanKind kind, String topic, Context parent) {
        return tracer.spanBuilder(operation + " " + topic)
                .setSpanKind(kind)
                .setParent(parent)
                .setAttribute("messaging.system", "raftlog")
                .setAttribute("messaging.operation.name", operation)
                .setAttribute("messaging.operation.type", operation)
                .setAttribute("messaging.destination.name", topic);
    }

    private static void end(Span span, @Nullable Throwable failure) {
        if (failure != null) {
            span.setStatus(StatusCode.ERROR)
                    .setAttribute("error.type", failure.getClass().getName())
                    .recordException(failure);
        }
        span.end();
    }

    /** Reads the last header of a key, as the instrumentation of Kafka's clients does. */
    private static final class LastHeader implements TextMapGetter<List<Header>> {
        @Override
        public Iterable<String> keys(List<Header> headers) {
            return headers.stream().map(Header::key).toList();
        }

        @Override
        public @Nullable String get(@Nullable List<Header> headers, String key) {
            return Objects.requireNonNull(headers).stream()
                    .filter(header -> header.key().equals(key))
                    .reduce((earlier, later) -> later)
                    .map(Header::valueAsString)
                    .orElse(null);
        }
    }
}
