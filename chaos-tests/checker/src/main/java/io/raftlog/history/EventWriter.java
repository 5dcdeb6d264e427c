package io.raftlog.history;

import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.json.JsonMapper;

/**
 * Formats events as text.
 *
 * <p>Thread-safe.
 */
public final class EventWriter {
    private EventWriter() {}

    /** Formats an event in the recorded form (a JSON object), without a trailing newline. */
    public static String recorded(Event event) {
        return recorded(
                event.index(),
                event.time(),
                fields(event.process(), event.type(), event.function(), event.payload(), event.details()));
    }

    /**
     * Prepends the index and time to the output of {@link #fields}. This lets a caller format an event before its index
     * and time are assigned.
     */
    static String recorded(long index, long time, String fields) {
        return "{\"i\":" + index + ",\"t\":" + time + "," + fields.substring(1);
    }

    /** Formats an event as a JSON object without its index and time. */
    static String fields(long process, EventType type, String function, EventPayload payload, Details details) {
        return toJson(out -> {
            out.writeStartObject();
            out.writeNumberProperty("p", process);
            out.writeStringProperty("type", type.label());
            out.writeStringProperty("f", function);
            if (!(payload instanceof EventPayload.Nothing)) {
                out.writeName("v");
                write(out, payload);
            }
            if (!details.isEmpty()) {
                out.writeName("x");
                out.writePOJO(details.fields());
            }
            out.writeEndObject();
        });
    }

    /** Formats an event in the short form {@code [t,p,type,f,value,extra]}, which omits the index. */
    public static String shortForm(Event event) {
        return toJson(out -> {
            out.writeStartArray();
            out.writeNumber(event.time());
            out.writeNumber(event.process());
            out.writeString(event.type().label());
            out.writeString(event.function());
            write(out, event.payload());
            if (!event.details().isEmpty()) {
                out.writePOJO(event.details().fields());
            }
            out.writeEndArray();
        });
    }

    private static String toJson(Consumer<JsonGenerator> content) {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = JsonMapper.shared().createGenerator(text)) {
            content.accept(out);
        }
        return text.toString();
    }

    private static void write(JsonGenerator out, EventPayload payload) {
        switch (payload) {
            case EventPayload.Steps steps -> {
                out.writeStartArray();
                for (MicroOp step : steps.steps()) {
                    write(out, step);
                }
                out.writeEndArray();
            }
            case EventPayload.Offsets offsets -> {
                out.writeStartObject();
                for (Map.Entry<String, OptionalLong> offset : offsets.offsets().entrySet()) {
                    out.writeName(offset.getKey());
                    if (offset.getValue().isPresent()) {
                        out.writeNumber(offset.getValue().getAsLong());
                    } else {
                        out.writeNull();
                    }
                }
                out.writeEndObject();
            }
            case EventPayload.Keys keys -> out.writePOJO(keys.keys());
            case EventPayload.Topics topics -> {
                out.writeStartObject();
                for (Map.Entry<String, Optional<String>> topic : topics.ids().entrySet()) {
                    out.writeStringProperty(topic.getKey(), topic.getValue().orElse(null));
                }
                out.writeEndObject();
            }
            case EventPayload.Other other -> out.writePOJO(other.json());
            default -> out.writeNull();
        }
    }

    private static void write(JsonGenerator out, MicroOp step) {
        out.writeStartArray();
        switch (step) {
            case MicroOp.Send send -> {
                out.writeString("s");
                out.writeString(send.key());
                write(out, send.value());
            }
            case MicroOp.Sent sent -> {
                out.writeString("s");
                out.writeString(sent.key());
                out.writeStartArray();
                out.writeNumber(sent.offset());
                write(out, sent.value());
                out.writeEndArray();
            }
            case MicroOp.Polled polled -> {
                out.writeString("p");
                write(out, polled.reads());
            }
            default -> out.writeString("p");
        }
        out.writeEndArray();
    }

    private static void write(JsonGenerator out, Map<String, List<Read>> reads) {
        out.writeStartObject();
        for (Map.Entry<String, List<Read>> partition : reads.entrySet()) {
            out.writeArrayPropertyStart(partition.getKey());
            for (Read read : partition.getValue()) {
                out.writeStartArray();
                out.writeNumber(read.offset());
                write(out, read.value());
                out.writeEndArray();
            }
            out.writeEndArray();
        }
        out.writeEndObject();
    }

    private static void write(JsonGenerator out, Value value) {
        switch (value) {
            case Value.Whole whole -> out.writeNumber(whole.number());
            case Value.Fraction fraction -> out.writeNumber(fraction.number());
            case Value.Text text -> out.writeString(text.text());
            default -> out.writeNull();
        }
    }
}
