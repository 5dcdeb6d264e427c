package io.raftlog.history;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/** Represents JSON as plain maps, lists, strings, numbers and booleans. Integers become longs if they fit. */
final class PlainJson {
    /** Reads one value in the middle of a history, so more tokens follow. */
    private static final ObjectReader UNTYPED = JsonMapper.shared()
            .readerFor(Object.class)
            .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private PlainJson() {}

    /**
     * Returns an unmodifiable deep copy. Throws {@link IllegalArgumentException} for objects that JSON cannot
     * represent.
     */
    static Object copy(Object json) {
        return switch (json) {
            case Map<?, ?> map -> {
                var copy = new LinkedHashMap<String, @Nullable Object>();
                map.forEach((name, element) -> copy.put((String) name, element == null ? null : copy(element)));
                yield Collections.unmodifiableMap(copy);
            }
            case Iterable<?> list -> {
                var copy = new ArrayList<@Nullable Object>();
                list.forEach(element -> copy.add(element == null ? null : copy(element)));
                yield Collections.unmodifiableList(copy);
            }
            case Integer _, Short _, Byte _ -> ((Number) json).longValue();
            case Double _, Float _ ->
                // Convert to BigDecimal, as the parser does, so that the value is equal after a round trip.
                new BigDecimal(json.toString());
            case BigDecimal decimal -> decimal.stripTrailingZeros();
            case String _, Long _, BigInteger _, Boolean _ -> json;
            default -> throw new IllegalArgumentException(json.getClass() + " is not JSON");
        };
    }

    /** Reads the value that begins at the current token, which must not be {@code null}. */
    static Object read(JsonParser in) {
        try {
            return copy(UNTYPED.readValue(in));
        } catch (ArithmeticException | NumberFormatException e) {
            throw EventReader.bad(in, "the exponent of the number is too large");
        }
    }
}
