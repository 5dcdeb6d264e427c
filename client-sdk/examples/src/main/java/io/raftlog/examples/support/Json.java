package io.raftlog.examples.support;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftlog.client.Serde;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.kafka.common.serialization.Serdes;

/** Serdes that store Java records as JSON. Thread-safe. */
public final class Json {
    /** Ignores unknown fields, so that a producer can add one before its consumers know it. Refuses missing fields. */
    private static final ObjectMapper MAPPER = new ObjectMapper()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES);

    private Json() {}

    /** Returns a serde for raftlog's client. */
    public static <T> Serde<T> serde(Class<T> type) {
        return Serde.of(Json::write, bytes -> read(bytes, type));
    }

    /** Returns a serde for Kafka's clients, which also pass null to it. */
    public static <T> org.apache.kafka.common.serialization.Serde<T> kafkaSerde(Class<T> type) {
        return Serdes.serdeFrom(
                (topic, value) -> value == null ? null : write(value),
                (topic, bytes) -> bytes == null ? null : read(bytes, type));
    }

    static byte[] write(Object value) {
        try {
            return MAPPER.writeValueAsBytes(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static <T> T read(byte[] bytes, Class<T> type) {
        try {
            return MAPPER.readValue(bytes, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
