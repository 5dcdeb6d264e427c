package io.raftlog.tools.input;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Reads one top-level field of a JSON object without keeping the rest in memory.
 *
 * <p>Thread-safe.
 */
public final class JsonField {
    private static final JsonFactory JSON = new JsonFactory();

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
        try (JsonParser parser = JSON.createParser(line)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException("is not a JSON object");
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                boolean found = parser.currentName().equals(name);
                JsonToken value = parser.nextToken();
                if (found) {
                    return text(value, parser);
                }
                parser.skipChildren();
            }
            return Optional.empty();
        } catch (JsonParseException e) {
            throw new IllegalArgumentException("is not JSON: " + e.getOriginalMessage(), e);
        } catch (IOException e) {
            throw new IllegalArgumentException("is not JSON: " + e.getMessage(), e);
        }
    }

    private Optional<byte[]> text(JsonToken value, JsonParser parser) throws IOException {
        if (value == JsonToken.VALUE_NULL) {
            return Optional.empty();
        }
        if (!value.isScalarValue()) {
            throw new IllegalArgumentException("has an object or array in field \"" + name + "\"");
        }
        return Optional.of(parser.getText().getBytes(StandardCharsets.UTF_8));
    }
}
