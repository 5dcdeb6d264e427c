package io.raftlog.checker;

import java.math.BigDecimal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The settings of the checker. All times are in the unit of the history.
 *
 * <p>Immutable.
 *
 * @param maxGap {@code max_gap}: the longest allowed time between two acknowledged sends; empty: unlimited
 * @param groupCheck {@code group_check}: the group whose members must have received every record below its committed
 *     offsets
 * @param gapless {@code gapless}: whether every offset of a partition without transactions has a record
 * @param logStart {@code log_start}: the first offset of partitions that are not in {@code logStarts}
 * @param logStarts the first offset of individual partitions, if {@code log_start} is given as a JSON object
 * @param knownErrors {@code known_errors}: errors that clients may get; any other {@code err} is an anomaly
 * @param unavailableErrors {@code unavailable_errors}: errors that indicate an unavailable cluster, as opposed to an
 *     invalid request
 * @param lagBound {@code lag_bound}: how long a record may remain invisible to polls after the last fault; unlimited if
 *     empty
 * @param returnWithin {@code return_within}: how long an operation may take after the last fault; defaults to
 *     {@code maxGap}
 * @param stallBound {@code stall_bound}: how long a replica may go without applying an entry while its Raft group
 *     commits entries
 * @param timeUnit {@code time_unit}: the unit of the history, {@code ns}, {@code us}, {@code ms} or {@code s}; if it is
 *     known, findings give durations in seconds
 */
public record Settings(
        OptionalLong maxGap,
        Optional<String> groupCheck,
        boolean gapless,
        long logStart,
        Map<String, Long> logStarts,
        Set<String> knownErrors,
        Set<String> unavailableErrors,
        OptionalLong lagBound,
        OptionalLong returnWithin,
        long stallBound,
        Optional<TimeUnit> timeUnit) {
    private static final List<String> NAMES = List.of(
            "max_gap",
            "group_check",
            "gapless",
            "log_start",
            "known_errors",
            "unavailable_errors",
            "lag_bound",
            "return_within",
            "stall_bound",
            "time_unit");

    private static final long THIRTY_SECONDS_IN_NANOS = 30_000_000_000L;

    public static final Settings DEFAULT = new Settings(
            OptionalLong.empty(),
            Optional.empty(),
            true,
            0,
            Map.of(),
            Set.of("TIMEOUT", "NOT_LEADER", "UNAVAILABLE", "FENCED"),
            Set.of("TIMEOUT", "NOT_LEADER", "UNAVAILABLE"),
            OptionalLong.empty(),
            OptionalLong.empty(),
            THIRTY_SECONDS_IN_NANOS,
            Optional.empty());

    public Settings {
        logStarts = Map.copyOf(logStarts);
        knownErrors = Set.copyOf(knownErrors);
        unavailableErrors = Set.copyOf(unavailableErrors);
    }

    /**
     * Parses settings from a JSON object. The field names are listed in the documentation of this record.
     *
     * @throws IllegalArgumentException if the settings are invalid; the message says why
     */
    public static Settings parse(String json) {
        JsonNode fields = readObject(json);
        JsonNode start = fields.path("log_start");
        Map<String, Long> starts = new HashMap<>();
        start.properties()
                .forEach(each -> starts.put(each.getKey(), integer("log_start of " + each.getKey(), each.getValue())));
        Optional<TimeUnit> unit = field(fields, "time_unit", Settings::unit);
        return new Settings(
                optionalInteger(fields, "max_gap"),
                field(fields, "group_check", Settings::string),
                field(fields, "gapless", Settings::bool).orElse(DEFAULT.gapless),
                start.isObject() ? 0 : optionalInteger(fields, "log_start").orElse(DEFAULT.logStart),
                starts,
                field(fields, "known_errors", Settings::strings).orElse(DEFAULT.knownErrors),
                field(fields, "unavailable_errors", Settings::strings).orElse(DEFAULT.unavailableErrors),
                optionalInteger(fields, "lag_bound"),
                optionalInteger(fields, "return_within"),
                optionalInteger(fields, "stall_bound")
                        .orElse(unit.orElse(TimeUnit.NANOSECONDS).convert(DEFAULT.stallBound, TimeUnit.NANOSECONDS)),
                unit);
    }

    private static JsonNode readObject(String json) {
        JsonNode fields;
        try {
            fields = JsonMapper.shared().readTree(json);
        } catch (JacksonException e) {
            throw new IllegalArgumentException("the settings are not valid JSON: " + e.getOriginalMessage(), e);
        }
        require(fields.isObject(), "the settings must be a JSON object");
        fields.propertyNames()
                .forEach(name -> require(
                        NAMES.contains(name),
                        "there is no setting \"" + name + "\"; there are " + String.join(", ", NAMES)));
        return fields;
    }

    private static <T> Optional<T> field(JsonNode fields, String name, BiFunction<String, JsonNode, T> parser) {
        return fields.hasNonNull(name) ? Optional.of(parser.apply(name, fields.get(name))) : Optional.empty();
    }

    private static OptionalLong optionalInteger(JsonNode fields, String name) {
        return field(fields, name, Settings::integer).map(OptionalLong::of).orElse(OptionalLong.empty());
    }

    private static long integer(String name, JsonNode value) {
        require(value.isIntegralNumber() && value.canConvertToLong(), name + " must be an integer");
        return value.longValue();
    }

    private static boolean bool(String name, JsonNode value) {
        require(value.isBoolean(), name + " must be true or false");
        return value.booleanValue();
    }

    private static String string(String name, JsonNode value) {
        require(value.isString(), name + " must be a string");
        return value.stringValue();
    }

    private static TimeUnit unit(String name, JsonNode value) {
        return switch (string(name, value)) {
            case "ns" -> TimeUnit.NANOSECONDS;
            case "us" -> TimeUnit.MICROSECONDS;
            case "ms" -> TimeUnit.MILLISECONDS;
            case "s" -> TimeUnit.SECONDS;
            default -> throw new IllegalArgumentException(name + " must be ns, us, ms or s");
        };
    }

    private static Set<String> strings(String name, JsonNode value) {
        require(value.isArray(), name + " must be a list of strings");
        Set<String> strings = new HashSet<>();
        value.forEach(element -> strings.add(string("each element of " + name, element)));
        return strings;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }

    /** Formats a difference between two times of the history. */
    String duration(long length) {
        return timeUnit.map(unit -> BigDecimal.valueOf(unit.toMillis(length), 3)
                                .stripTrailingZeros()
                                .toPlainString() + " s")
                .orElse(length + " time units");
    }

    long logStart(String key) {
        return logStarts.getOrDefault(key, logStart);
    }
}
