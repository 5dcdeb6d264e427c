package io.raftlog.history;

import java.util.Objects;

/**
 * One line of a history.
 *
 * @param index the event's number, which increases through the history
 * @param time the time on the recorder's monotonic clock, in nanoseconds unless the history uses another unit
 * @param process the client process; -1 for the nemesis
 * @param function the name of the operation, such as {@code send}
 */
public record Event(
        long index, long time, long process, EventType type, String function, EventPayload payload, Details details) {
    public Event {
        Objects.requireNonNull(type);
        Objects.requireNonNull(function);
        Objects.requireNonNull(payload);
        Objects.requireNonNull(details);
    }

    /** A short name for messages, such as {@code ok send #19}. */
    public String title() {
        return type.label() + " " + function + " #" + index;
    }
}
