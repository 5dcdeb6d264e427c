package io.raftlog.protocol;

import java.util.List;

/**
 * Why a request was refused: an error code, a message that names the offending value and the violated rule, and a hint
 * on what to do next. Control characters in both are escaped, because they quote names that clients choose.
 *
 * <p>Immutable.
 *
 * @param hint a command or step that helps; empty if there is none
 * @param recordErrors the records that caused a batch to be refused; empty for any other refusal
 */
public record Refusal(ErrorCode code, String message, String hint, List<RecordError> recordErrors) {
    public Refusal {
        message = Names.escaped(message);
        hint = Names.escaped(hint);
        recordErrors = List.copyOf(recordErrors);
    }

    public Refusal(ErrorCode code, String message, String hint) {
        this(code, message, hint, List.of());
    }

    public static Refusal of(ErrorCode code, String message) {
        return new Refusal(code, message, "");
    }

    @Override
    public String toString() {
        return code.label() + " " + message + (hint.isEmpty() ? "" : " (" + hint + ")");
    }
}
