package io.raftlog.tools.admin.schema;

import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.format.RecordView;
import tools.jackson.core.JacksonException;

/**
 * A record as it is shown and filtered.
 *
 * @param record has JSON for a key or value that was decoded, and otherwise the original bytes
 * @param outcome what became of the value. A key counts only if the registry is unavailable, because a number often
 *     begins like a schema id.
 * @param problem why the value was not decoded; empty if it was, or if it has no schema id
 */
public record Decoded(RecordView record, Outcome outcome, String problem) {
    private static final int MAX_REASON_LENGTH = 200;

    public enum Outcome {
        /** There is no registry, or the value has no schema id. */
        PLAIN,
        DECODED,
        /** The registry does not know the id, so the bytes may be of another format. */
        UNKNOWN_SCHEMA,
        /** The value does not match its schema or is too large, or the schema cannot be parsed. */
        INVALID,
        /** The registry has not provided the schema. A later attempt may succeed. */
        UNAVAILABLE
    }

    /** Whether the value may have fields that a filter could not see. */
    public boolean hidesFields() {
        return outcome == Outcome.INVALID || outcome == Outcome.UNAVAILABLE;
    }

    static String reason(Throwable failure) {
        // Jackson appends a line with a location, even if it has none.
        String message = failure instanceof JacksonException json ? json.getOriginalMessage() : failure.getMessage();
        String reason = message == null ? failure.getClass().getSimpleName() : message;
        return Names.escaped(reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH)));
    }
}
