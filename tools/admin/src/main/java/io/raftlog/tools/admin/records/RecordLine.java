package io.raftlog.tools.admin.records;

import io.raftlog.client.Header;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.format.LineFormat;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Parses an output line of {@code consume -o jsonl} ({@link RecordPrinter.Envelope}) back into the original record.
 * Null keys and values are distinguished from empty ones. Only the value field is required, so lines can also be
 * written by hand. Unknown fields are rejected rather than dropped.
 */
public final class RecordLine {
    private static final Set<String> FIELDS = Set.of(
            "topic",
            "partition",
            "offset",
            "leaderEpoch",
            "timestamp",
            "key",
            "keyEncoding",
            "value",
            "valueEncoding",
            "headers");
    private static final Set<String> HEADER_FIELDS = Set.of("key", "value", "valueEncoding");
    private static final byte[] PREFIX = "{\"topic\":".getBytes(StandardCharsets.US_ASCII);

    private RecordLine() {}

    /**
     * Parses one line.
     *
     * @param keepPartition whether the record goes to the partition that the line names
     * @throws IllegalArgumentException with a reason that continues "line 7 …"
     */
    public static LineFormat.Parts read(byte[] line, boolean keepPartition) {
        JsonNode record = object(line);
        requireOnly(FIELDS, record);
        return new LineFormat.Parts(
                record.has("key") ? bytes(record, "key") : null,
                bytes(record, "value"),
                keepPartition ? partition(record) : null,
                timestamp(record),
                headers(record));
    }

    /** Whether the line has exactly the fields that {@code consume -o jsonl} prints. */
    public static boolean is(byte[] line) {
        // Check the prefix first, so that nearly all lines in other formats are rejected without parsing.
        if (line.length < PREFIX.length || !Arrays.equals(line, 0, PREFIX.length, PREFIX, 0, PREFIX.length)) {
            return false;
        }
        try {
            JsonNode record = object(line);
            return record.size() == FIELDS.size() && FIELDS.stream().allMatch(record::has);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static JsonNode object(byte[] line) {
        JsonNode read = Json.read(line);
        if (!read.isObject()) {
            throw new IllegalArgumentException("is not a JSON object");
        }
        return read;
    }

    private static void requireOnly(Set<String> known, JsonNode object) {
        for (String name : object.propertyNames()) {
            if (!known.contains(name)) {
                throw new IllegalArgumentException("has a field \"" + name + "\", which records do not have");
            }
        }
    }

    private static byte @Nullable [] bytes(JsonNode object, String name) {
        JsonNode value = object.get(name);
        if (value == null) {
            throw new IllegalArgumentException("has no \"" + name + "\"; write null if there is none");
        }
        if (value.isNull()) {
            return null;
        }
        String text = text(value, name);
        JsonNode encoding = object.get(name + "Encoding");
        String encodingName = encoding == null ? "utf8" : encoding.asString("");
        return switch (encodingName) {
            case "utf8" -> utf8(text, name);
            case "base64" -> Base64.getDecoder().decode(text);
            default -> throw new IllegalArgumentException("has a " + name + "Encoding that is not utf8 or base64");
        };
    }

    /** Encodes text as UTF-8. Refuses an unpaired surrogate, as in "\\ud800", which would become a question mark. */
    private static byte[] utf8(String text, String name) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        if (!text.equals(new String(bytes, StandardCharsets.UTF_8))) {
            throw new IllegalArgumentException("has a \"" + name + "\" with an unpaired surrogate");
        }
        return bytes;
    }

    private static String text(JsonNode value, String name) {
        if (!value.isString()) {
            throw new IllegalArgumentException("has a \"" + name + "\" that is not a string");
        }
        return value.stringValue();
    }

    private static Integer partition(JsonNode record) {
        JsonNode partition = record.get("partition");
        if (partition == null || !partition.canConvertToInt() || !partition.isIntegralNumber()) {
            throw new IllegalArgumentException("names no partition to keep");
        }
        return partition.intValue();
    }

    private static @Nullable Long timestamp(JsonNode record) {
        JsonNode timestamp = record.get("timestamp");
        if (timestamp == null) {
            return null;
        }
        try {
            long millis = Instant.parse(text(timestamp, "timestamp")).toEpochMilli();
            // Kafka's clients can store timestamps before 1970, but the SDK cannot. A line with an offset is a copy of
            // a consumed record: replace such a timestamp with NO_TIMESTAMP, so that the copy does not fail.
            return record.has("offset") ? Math.max(RecordBatch.NO_TIMESTAMP, millis) : millis;
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException("has an invalid timestamp; write it as 2030-01-31T12:00:00Z", e);
        }
    }

    private static List<RecordView.HeaderView> headers(JsonNode record) {
        JsonNode all = record.get("headers");
        List<RecordView.HeaderView> headers = new ArrayList<>();
        if (all != null && !all.isArray()) {
            throw new IllegalArgumentException("has \"headers\" that are not a list");
        }
        for (JsonNode header : all == null ? List.<JsonNode>of() : all) {
            requireOnly(HEADER_FIELDS, header);
            JsonNode key = header.get("key");
            if (key == null) {
                throw new IllegalArgumentException("has a header without \"key\"");
            }
            headers.add(new RecordView.HeaderView(text(key, "key"), bytes(header, "value")));
        }
        return headers;
    }

    /** Parses {@code KEY:VALUE}. */
    public static Header parseHeader(String text) {
        int colon = text.indexOf(':');
        if (colon < 1) {
            throw CommandFailure.usage("\"" + text + "\" is not a header", "write it as key:value");
        }
        return Header.of(text.substring(0, colon), text.substring(colon + 1));
    }
}
