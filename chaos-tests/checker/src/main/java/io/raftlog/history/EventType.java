package io.raftlog.history;

import java.util.Locale;
import java.util.Optional;

/** The type of an event: the invocation of an operation, its outcome, or a fault. */
public enum EventType {
    /** The operation is about to begin. */
    INVOKE,
    /** The operation definitely happened. */
    OK,
    /** The operation definitely did not happen, and never will. */
    FAIL,
    /** The outcome is unknown: the operation may have happened, or may still happen. */
    INFO,
    /** Not an operation, but a fault or an observation about the cluster. */
    NEMESIS;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** Returns the name of this type as it appears in a history file. */
    public String label() {
        return label;
    }

    /** Whether an event of this type ends an operation. */
    public boolean isCompletion() {
        return this == OK || this == FAIL || this == INFO;
    }

    static Optional<EventType> ofLabel(String label) {
        for (EventType type : values()) {
            if (type.label.equals(label)) {
                return Optional.of(type);
            }
        }
        return Optional.empty();
    }
}
