package io.raftlog.history;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamLocation;

/**
 * Reads one event from JSON, either in the recorded form (an object) or in the short form (an array).
 *
 * <p>Confined to one thread.
 */
final class EventReader {
    /** The index to assign to the next event in the short form, which has no index field. */
    private long nextIndex;

    private final JsonParser in;
    private final Interner<String> keys = new Interner<>(1_000_000);
    /** Record values are interned because each occurs several times: in its send, its acknowledgement and its reads. */
    private final Interner<Value> values = new Interner<>(10_000_000);

    private final Interner<String> names = new Interner<>(10_000);

    EventReader(JsonParser in) {
        this.in = in;
    }

    /** Reads an event. The parser must be positioned at its first token. */
    Event read() {
        Event event = in.currentToken() == JsonToken.START_OBJECT ? readRecorded() : readShort();
        nextIndex = event.index() + 1;
        return event;
    }

    /** Reads the short form {@code [t,p,type,f,value,extra?]}. The current token must be its opening bracket. */
    Event readShort() {
        expect(JsonToken.START_ARRAY, "an event, as [t,p,type,f,value] or {\"i\":…,\"t\":…,…}");
        in.nextToken();
        return readShortRest();
    }

    /**
     * Reads the rest of an event in the short form. The parser must be positioned at the time, after the opening
     * bracket.
     */
    Event readShortRest() {
        long time = integer("t");
        in.nextToken();
        long process = integer("p");
        in.nextToken();
        EventType type = type();
        in.nextToken();
        String function = function();
        EventPayload payload = EventPayload.NOTHING;
        Details details = Details.NONE;
        if (in.nextToken() != JsonToken.END_ARRAY) {
            payload = payload(type, function);
            if (in.nextToken() != JsonToken.END_ARRAY) {
                details = details();
                in.nextToken();
            }
        }
        expect(JsonToken.END_ARRAY, "the end of the event: it has six elements at most");
        long index = nextIndex++;
        return new Event(index, time, process, type, function, payload, details);
    }

    private Event readRecorded() {
        Long index = null;
        Long time = null;
        Long process = null;
        EventType type = null;
        String function = null;
        EventPayload payload = EventPayload.NOTHING;
        Details details = Details.NONE;
        while (in.nextToken() != JsonToken.END_OBJECT) {
            expect(JsonToken.PROPERTY_NAME, "a field");
            String field = in.currentName();
            in.nextToken();
            switch (field) {
                case "i" -> index = integer("i");
                case "t" -> time = integer("t");
                case "p" -> process = integer("p");
                case "type" -> type = type();
                case "f" -> function = function();
                case "v" -> payload = payload(present("type", type, "before v"), present("f", function, "before v"));
                case "x" -> details = details();
                default -> throw bad("unknown field \"" + field + "\"; an event has i, t, p, type, f, v, x");
            }
        }
        return new Event(
                present("i", index, ""),
                present("t", time, ""),
                present("p", process, ""),
                present("type", type, ""),
                present("f", function, ""),
                payload,
                details);
    }

    private <T> T present(String name, @Nullable T field, String where) {
        if (field == null) {
            throw bad(("the event has no " + name + " " + where).strip());
        }
        return field;
    }

    private EventType type() {
        expect(JsonToken.VALUE_STRING, "a type: invoke, ok, fail, info or nemesis");
        String label = in.getString();
        return EventType.ofLabel(label)
                .orElseThrow(() -> bad(
                        "unknown type \"" + abbreviate(label) + "\"; there are invoke, ok, fail, info and nemesis"));
    }

    private String function() {
        expect(JsonToken.VALUE_STRING, "f, as \"send\"");
        return names.intern(in.getString());
    }

    private Details details() {
        if (in.currentToken() == JsonToken.VALUE_NULL) {
            return Details.NONE;
        }
        expect(JsonToken.START_OBJECT, "x, an object");
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        ((Map<?, ?>) PlainJson.read(in))
                .forEach((name, field) ->
                        fields.put((String) name, field instanceof String text ? names.intern(text) : field));
        return fields.isEmpty() ? Details.NONE : new Details(fields);
    }

    private long integer(String name) {
        expect(JsonToken.VALUE_NUMBER_INT, name + ", an integer");
        if (in.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
            throw bad(name + " is beyond 64 bits");
        }
        return in.getLongValue();
    }

    /** Reads a payload. The parser must be positioned at its first token. */
    private EventPayload payload(EventType type, String function) {
        if (in.currentToken() == JsonToken.VALUE_NULL) {
            return EventPayload.NOTHING;
        }
        if (type == EventType.NEMESIS) {
            return new EventPayload.Other(PlainJson.read(in));
        }
        return switch (function) {
            case "send", "poll", "txn", "final", "dump", "acquire", "accept", "drop" -> new EventPayload.Steps(steps());
            case "commit", "committed", "begin", "end", "trim" -> new EventPayload.Offsets(offsets());
            case "assign", "subscribe", "seek", "joined", "revoked" -> new EventPayload.Keys(keys());
            case "create", "delete", "describe" -> new EventPayload.Topics(topics());
            default -> new EventPayload.Other(PlainJson.read(in));
        };
    }

    private List<MicroOp> steps() {
        expect(JsonToken.START_ARRAY, "a list of micro-operations, as [[\"s\",key,value],[\"p\"]]");
        var steps = new ArrayList<MicroOp>(1);
        while (in.nextToken() != JsonToken.END_ARRAY) {
            expect(JsonToken.START_ARRAY, "a micro-operation, as [\"s\",key,value] or [\"p\"]");
            in.nextToken();
            expect(JsonToken.VALUE_STRING, "\"s\" or \"p\"");
            String kind = in.getString();
            switch (kind) {
                case "s" -> steps.add(write());
                case "p" -> steps.add(poll());
                default -> throw bad("unknown micro-operation \"" + abbreviate(kind) + "\": s or p");
            }
            expect(JsonToken.END_ARRAY, "the end of the micro-operation");
        }
        return steps;
    }

    private MicroOp write() {
        in.nextToken();
        expect(JsonToken.VALUE_STRING, "the key of a send");
        String key = key(in.getString());
        MicroOp write;
        if (in.nextToken() == JsonToken.START_ARRAY) {
            in.nextToken();
            if (in.currentToken() == JsonToken.VALUE_NULL) {
                in.nextToken();
                write = new MicroOp.Send(key, value());
            } else {
                long offset = offset();
                in.nextToken();
                write = new MicroOp.Sent(key, offset, value());
            }
            in.nextToken();
            expect(JsonToken.END_ARRAY, "the end of [offset,value]");
        } else {
            write = new MicroOp.Send(key, value());
        }
        in.nextToken();
        return write;
    }

    private MicroOp poll() {
        if (in.nextToken() == JsonToken.END_ARRAY) {
            return new MicroOp.Poll();
        }
        var reads = new LinkedHashMap<String, List<Read>>();
        if (in.currentToken() != JsonToken.VALUE_NULL) {
            expect(JsonToken.START_OBJECT, "what was polled, as {key:[[offset,value],…]}");
            while (in.nextToken() != JsonToken.END_OBJECT) {
                String key = key(in.currentName());
                in.nextToken();
                if (reads.put(key, reads()) != null) {
                    throw bad("the poll has \"" + abbreviate(key) + "\" twice");
                }
            }
        }
        in.nextToken();
        return new MicroOp.Polled(reads);
    }

    private List<Read> reads() {
        if (in.currentToken() == JsonToken.VALUE_NULL) {
            return List.of();
        }
        expect(JsonToken.START_ARRAY, "records, as [[offset,value],…]");
        var reads = new ArrayList<Read>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            expect(JsonToken.START_ARRAY, "a record, as [offset,value]");
            in.nextToken();
            long offset = offset();
            boolean unreadable = in.nextToken() == JsonToken.VALUE_NULL;
            reads.add(new Read(offset, unreadable ? Value.UNREADABLE : value()));
            in.nextToken();
            expect(JsonToken.END_ARRAY, "the end of [offset,value]");
        }
        return List.copyOf(reads);
    }

    private Map<String, OptionalLong> offsets() {
        var offsets = new LinkedHashMap<String, OptionalLong>();
        if (in.currentToken() == JsonToken.START_ARRAY) {
            // The array form is used by requests, which list only the partition keys, without offsets.
            keys().forEach(key -> offsets.put(key, OptionalLong.empty()));
            return offsets;
        }
        expect(JsonToken.START_OBJECT, "offsets, as {key:offset,…}");
        while (in.nextToken() != JsonToken.END_OBJECT) {
            String key = key(in.currentName());
            if (in.nextToken() == JsonToken.VALUE_NULL) {
                offsets.put(key, OptionalLong.empty());
            } else {
                long offset = offset();
                // Kafka's clients report a missing offset as -1.
                offsets.put(key, offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset));
            }
        }
        return offsets;
    }

    private List<String> keys() {
        if (in.currentToken() == JsonToken.START_OBJECT) {
            // If the payload is a JSON object, it maps each key to a start offset. Only the keys are used.
            return List.copyOf(offsets().keySet());
        }
        expect(JsonToken.START_ARRAY, "a list of keys, as [\"orders/0\"]");
        var list = new ArrayList<String>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            expect(JsonToken.VALUE_STRING, "a key, as \"orders/0\"");
            list.add(key(in.getString()));
        }
        return List.copyOf(list);
    }

    private Map<String, Optional<String>> topics() {
        return switch (in.currentToken()) {
            case VALUE_STRING -> Map.of(in.getString(), Optional.empty());
            case START_ARRAY -> {
                in.nextToken();
                expect(JsonToken.VALUE_STRING, "the name of a topic");
                String name = in.getString();
                Optional<String> id = in.nextToken() == JsonToken.END_ARRAY ? Optional.empty() : id();
                if (in.currentToken() != JsonToken.END_ARRAY) {
                    in.nextToken();
                }
                expect(JsonToken.END_ARRAY, "the end of [name,id]");
                yield Map.of(name, id);
            }
            default -> {
                expect(JsonToken.START_OBJECT, "a topic, as {name:id}, [name,id] or its name");
                var topics = new LinkedHashMap<String, Optional<String>>();
                while (in.nextToken() != JsonToken.END_OBJECT) {
                    String name = in.currentName();
                    in.nextToken();
                    topics.put(name, id());
                }
                yield Collections.unmodifiableMap(topics);
            }
        };
    }

    private Optional<String> id() {
        return switch (in.currentToken()) {
            case VALUE_NULL -> Optional.empty();
            case VALUE_STRING, VALUE_NUMBER_INT -> Optional.of(in.getString());
            default -> throw bad("expected a topic id (a string, an integer or null)");
        };
    }

    private Value value() {
        return values.intern(parsedValue());
    }

    private Value parsedValue() {
        return switch (in.currentToken()) {
            case VALUE_STRING -> Value.of(in.getString());
            case VALUE_NUMBER_INT ->
                in.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                        ? Value.of(in.getDecimalValue())
                        : Value.of(in.getLongValue());
            case VALUE_NUMBER_FLOAT -> Value.of((BigDecimal) PlainJson.read(in));
            default -> throw bad("expected a value, a string or a number, not " + in.currentToken());
        };
    }

    private long offset() {
        return integer("an offset");
    }

    private String key(String text) {
        return keys.intern(text);
    }

    private void expect(JsonToken token, String what) {
        if (in.currentToken() != token) {
            throw bad("expected " + what + ", found " + found(in.currentToken()));
        }
    }

    private static String found(JsonToken token) {
        return token == null ? "the end of the input" : token.toString();
    }

    static BadHistoryException bad(JsonParser in, String message) {
        TokenStreamLocation at = in.currentTokenLocation();
        return new BadHistoryException(at.getLineNr(), at.getColumnNr(), message);
    }

    private BadHistoryException bad(String message) {
        return bad(in, message);
    }

    private static String abbreviate(String text) {
        return text.length() <= 40 ? text : text.substring(0, 40) + "…";
    }
}
