package io.raftlog.client.integration;

import io.raftlog.client.Header;
import io.raftlog.client.Serde;
import java.util.List;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * A serde made of Kafka's {@link Serializer} and {@link Deserializer}, which the application configures and closes.
 * Needs {@code kafka-clients}.
 *
 * <p>Thread-safe. As with Kafka's clients, the serializer is called concurrently, and the deserializer is not.
 */
public final class KafkaSerde<T> implements Serde<T> {
    private final Serializer<? super T> serializer;
    private final Deserializer<? extends T> deserializer;

    private KafkaSerde(Serializer<? super T> serializer, Deserializer<? extends T> deserializer) {
        this.serializer = serializer;
        this.deserializer = deserializer;
    }

    /** A serde that writes and reads. */
    public static <T> Serde<T> of(Serializer<? super T> serializer, Deserializer<T> deserializer) {
        return new KafkaSerde<>(serializer, deserializer);
    }

    /** A serde for a producer. Reading with it fails. */
    public static <T> Serde<T> writing(Serializer<T> serializer) {
        return of(serializer, (topic, bytes) -> {
            throw new UnsupportedOperationException("this serde has no deserializer; use KafkaSerde.of");
        });
    }

    /** A serde for a consumer. Writing with it fails. */
    public static <T> Serde<T> reading(Deserializer<T> deserializer) {
        Serializer<T> none = (topic, value) -> {
            throw new UnsupportedOperationException("this serde has no serializer; use KafkaSerde.of");
        };
        return of(none, deserializer);
    }

    @Override
    public byte @Nullable [] serialize(String topic, List<Header> headers, T value) {
        Headers changed = copy(headers);
        byte[] bytes = serializer.serialize(topic, changed, value);
        headers.clear();
        changed.forEach(header -> headers.add(Header.of(header.key(), header.value())));
        return bytes;
    }

    @Override
    public @Nullable T deserialize(String topic, List<Header> headers, byte[] bytes) {
        Headers copy = copy(headers);
        synchronized (deserializer) {
            return deserializer.deserialize(topic, copy, bytes);
        }
    }

    private static Headers copy(List<Header> headers) {
        Headers copy = new RecordHeaders();
        headers.forEach(header -> copy.add(header.key(), header.value()));
        return copy;
    }
}
