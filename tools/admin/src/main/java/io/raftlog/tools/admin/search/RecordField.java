package io.raftlog.tools.admin.search;

import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.Json;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * The part of a record that a term of a filter looks at. A field has no value if it is missing, and several if it is a
 * repeated header.
 *
 * <p>Immutable.
 */
interface RecordField {
    /** Field names are not cached, because a record may have any number of them. */
    JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(Json.MAX_RECORD_DEPTH)
                    .build())
            .build();

    /** The key, the value, and the names and values of all headers. */
    RecordField ANY = (record, condition) -> test(record.key(), condition)
            || test(record.value(), condition)
            || record.headers().stream()
                    .anyMatch(header ->
                            condition.test(new Value(header.key(), false)) || test(header.value(), condition));

    /** @param isNumber whether the text is a JSON number */
    record Value(String text, boolean isNumber) {}

    boolean anyMatch(RecordView record, Predicate<Value> condition);

    /** Returns {@code key}, {@code value}, {@code header.NAME} or a JSON pointer into the value. */
    static Optional<RecordField> named(String name) {
        if (name.equals("key")) {
            return Optional.of((record, condition) -> test(record.key(), condition));
        } else if (name.equals("value")) {
            return Optional.of((record, condition) -> test(record.value(), condition));
        } else if (name.startsWith("header.")) {
            String key = name.substring("header.".length());
            return Optional.of((record, condition) -> record.headers().stream()
                    .anyMatch(header -> header.key().equals(key) && test(header.value(), condition)));
        } else if (name.startsWith("/")) {
            JsonPointer pointer = JsonPointer.compile(name);
            return Optional.of((record, condition) ->
                    scalarAt(pointer, record.value()).filter(condition).isPresent());
        }
        return Optional.empty();
    }

    private static boolean test(byte @Nullable [] bytes, Predicate<Value> condition) {
        return bytes != null && condition.test(new Value(new String(bytes, StandardCharsets.UTF_8), false));
    }

    /** Parses only as far as the pointer leads, and builds no tree. */
    private static Optional<Value> scalarAt(JsonPointer pointer, byte @Nullable [] json) {
        if (json == null) {
            return Optional.empty();
        }
        try (JsonParser parser =
                JSON.createParser(ObjectReadContext.empty(), new String(json, StandardCharsets.UTF_8))) {
            parser.nextToken();
            for (JsonPointer rest = pointer; !rest.matches(); rest = rest.tail()) {
                if (!enter(parser, rest)) {
                    return Optional.empty();
                }
            }
            JsonToken token = parser.currentToken();
            return token.isScalarValue()
                    ? Optional.of(new Value(parser.getString(), token.isNumeric()))
                    : Optional.empty();
        } catch (JacksonException e) {
            // A value that is not JSON has no fields.
            return Optional.empty();
        }
    }

    /** Moves from the start of an object or array to the child that the pointer's first segment names. */
    private static boolean enter(JsonParser parser, JsonPointer pointer) {
        boolean isObject = parser.isExpectedStartObjectToken();
        if (!isObject && !parser.isExpectedStartArrayToken()) {
            return false;
        }
        for (int index = 0; !parser.nextValue().isStructEnd(); index++) {
            if (isObject ? pointer.matchesProperty(parser.currentName()) : pointer.matchesElement(index)) {
                return true;
            }
            parser.skipChildren();
        }
        return false;
    }
}
