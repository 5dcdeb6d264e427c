package io.raftlog.tools.input;

import io.raftlog.tools.admin.output.Json;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads one top-level field of a JSON object without keeping the rest in memory.
 *
 * <p>Thread-safe.
 */
public final class JsonField {
    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(Json.MAX_RECORD_DEPTH)
                    .build())
            .build();

    private final String name;

    public JsonField(String name) {
        this.name = name;
    }

    public String name() {
        return name;
    }

    /**
     * Returns the field's value as UTF-8 text, or empty if the field is missing or null. Numbers and booleans are
     * returned as they appear in the line.
     *
     * @throws IllegalArgumentException if the line is not a JSON object, or the field is an object or array
     */
    public Optional<byte[]> of(byte[] line) {
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), line)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException("is not a JSON object");
            }
            while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
                boolean found = parser.currentName().equals(name);
                JsonToken value = parser.nextToken();
                if (found) {
                    return text(value, parser);
                }
                parser.skipChildren();
            }
            return Optional.empty();
        } catch (JacksonException e) {
            throw new IllegalArgumentException("is not JSON: " + e.getOriginalMessage(), e);
        }
    }

    private Optional<byte[]> text(JsonToken value, JsonParser parser) {
        if (value == JsonToken.VALUE_NULL) {
            return Optional.empty();
        }
        if (!value.isScalarValue()) {
            throw new IllegalArgumentException("has an object or array in field \"" + name + "\"");
        }
        return Optional.of(parser.getString().getBytes(StandardCharsets.UTF_8));
    }
}
