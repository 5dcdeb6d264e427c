package io.raftlog.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * An operation of a process, with its result.
 *
 * <p>Immutable.
 *
 * @param completion the event that ended the operation; null if the operation never returned
 */
public record Operation(Event invoke, @Nullable Event completion) {
    public String function() {
        return invoke.function();
    }

    public boolean is(String function) {
        return invoke.function().equals(function);
    }

    public long process() {
        return invoke.process();
    }

    /** The type of the completion, or {@link EventType#INFO} if the operation never returned. */
    public EventType outcome() {
        return completion == null ? EventType.INFO : completion.type();
    }

    public boolean isOk() {
        return outcome() == EventType.OK;
    }

    public boolean isFail() {
        return outcome() == EventType.FAIL;
    }

    public long begin() {
        return invoke.time();
    }

    /**
     * The latest time at which the operation can have taken effect; {@link Long#MAX_VALUE} if its outcome is unknown.
     */
    public long end() {
        return completion == null || completion.type() == EventType.INFO ? Long.MAX_VALUE : completion.time();
    }

    /** Returns the completion event, or the invocation if the operation never returned. */
    public Event last() {
        return completion == null ? invoke : completion;
    }

    /** Whether this operation completed strictly before {@code other} began. */
    public boolean precedes(Operation other) {
        return end() < other.begin();
    }

    /** Returns the payload of the invocation. Results, such as offsets, are in {@link #response()}. */
    public EventPayload request() {
        return invoke.payload();
    }

    /** Returns the payload of the completion, whatever the outcome, or an empty payload if there is no completion. */
    public EventPayload response() {
        return completion == null ? EventPayload.NOTHING : completion.payload();
    }

    /** The records that the operation sends, in order, with the offsets from the response. */
    public List<MicroOp.Write> writes() {
        List<MicroOp.Write> request = writes(request());
        List<MicroOp.Write> response = writes(response());
        if (response.size() >= request.size()) {
            return response;
        }
        // Include the sends that the response omits, because they may have taken effect too.
        Map<MicroOp.Send, MicroOp.Write> responses = new HashMap<>();
        response.forEach(write -> responses.put(new MicroOp.Send(write.key(), write.value()), write));
        return request.stream()
                .map(write -> responses.getOrDefault(new MicroOp.Send(write.key(), write.value()), write))
                .toList();
    }

    /** The records that the operation polled, as one map per poll. The operation may have any outcome. */
    public List<Map<String, List<Read>>> polls() {
        var polls = new ArrayList<Map<String, List<Read>>>();
        if (response() instanceof EventPayload.Steps response) {
            for (MicroOp step : response.steps()) {
                if (step instanceof MicroOp.Polled polled) {
                    polls.add(polled.reads());
                }
            }
        }
        return polls;
    }

    /** Returns the offsets of the response, or those of the request if the response has none. */
    public Map<String, OptionalLong> offsets() {
        if (response() instanceof EventPayload.Offsets response) {
            return response.offsets();
        }
        return request() instanceof EventPayload.Offsets offsets ? offsets.offsets() : Map.of();
    }

    /** Returns the partition keys of the response, or those of the request if the response has none. */
    public List<String> keys() {
        if (response() instanceof EventPayload.Keys response) {
            return response.keys();
        }
        return request() instanceof EventPayload.Keys keys ? keys.keys() : List.of();
    }

    /** Returns the named detail as text. A detail of the completion takes precedence over one of the invocation. */
    public Optional<String> text(String name) {
        return source(name).text(name);
    }

    public OptionalLong number(String name) {
        return source(name).number(name);
    }

    public boolean flag(String name) {
        return source(name).flag(name).orElse(false);
    }

    /** Returns the details of the completion if they contain {@code name}, and otherwise those of the invocation. */
    public Details source(String name) {
        return completion != null && completion.details().has(name) ? completion.details() : invoke.details();
    }

    private static List<MicroOp.Write> writes(EventPayload payload) {
        if (!(payload instanceof EventPayload.Steps steps)) {
            return List.of();
        }
        var writes = new ArrayList<MicroOp.Write>(steps.steps().size());
        for (MicroOp step : steps.steps()) {
            if (step instanceof MicroOp.Write write) {
                writes.add(write);
            }
        }
        return List.copyOf(writes);
    }
}
