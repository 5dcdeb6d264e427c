package io.raftlog.examples.support;

import io.raftlog.client.Serde;
import org.apache.kafka.common.serialization.Serdes;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Serdes that store Java records as JSON. Thread-safe. */
public final class Json {
    /** Ignores unknown fields, so that a producer can add one before its consumers know it. Refuses missing fields. */
    private static final JsonMapper MAPPER = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .build();

    private Json() {}

    /** Returns a serde for raftlog's client. */
    public static <T> Serde<T> serde(Class<T> type) {
        return Serde.of(Json::write, bytes -> MAPPER.readValue(bytes, type));
    }

    /** Returns a serde for Kafka's clients, which also pass null to it. */
    public static <T> org.apache.kafka.common.serialization.Serde<T> kafkaSerde(Class<T> type) {
        return Serdes.serdeFrom(
                (topic, value) -> value == null ? null : write(value),
                (topic, bytes) -> bytes == null ? null : MAPPER.readValue(bytes, type));
    }

    static byte[] write(Object value) {
        return MAPPER.writeValueAsBytes(value);
    }
}
