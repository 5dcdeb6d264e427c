package io.raftlog.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A list of events sorted by time, and the operations that they form.
 *
 * <p>Immutable.
 */
public final class History {
    private final List<Event> events;
    private final List<Operation> operations;

    private History(List<Event> events, List<Operation> operations) {
        this.events = Collections.unmodifiableList(events);
        this.operations = Collections.unmodifiableList(operations);
    }

    /** @throws IllegalArgumentException if the events are inconsistent */
    public static History of(Iterable<Event> events) {
        Builder builder = new Builder();
        events.forEach(builder::add);
        return builder.build();
    }

    public List<Event> events() {
        return events;
    }

    /** The operations, in the order in which they began. */
    public List<Operation> operations() {
        return operations;
    }

    /** The time of the last event; 0 for an empty history. */
    public long lastTime() {
        return events.isEmpty() ? 0 : events.getLast().time();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof History history && history.events.equals(events);
    }

    @Override
    public int hashCode() {
        return events.hashCode();
    }

    @Override
    public String toString() {
        return events.size() + " events";
    }

    /**
     * Combines events into operations. The events of one process must be added in order. Events of different processes
     * may be interleaved in any way, because {@link #build} sorts them by time.
     *
     * <p>Confined to one thread.
     */
    public static final class Builder {
        private final List<Event> events = new ArrayList<>();
        private final List<Operation> operations = new ArrayList<>();
        /** Maps each process to the index of its pending operation in {@code operations}. */
        private final Map<Long, Integer> pending = new HashMap<>();

        private boolean sorted = true;

        /** @throws IllegalArgumentException if the event is inconsistent with the events so far; it is not added */
        public Builder add(Event event) {
            if (!events.isEmpty()) {
                Event before = events.getLast();
                require(event.index() > before.index(), event, "its index is not above that of the event before it");
                sorted &= event.time() >= before.time();
            }
            if (event.type() == EventType.INVOKE) {
                // If the process still has a pending operation, that operation never completes and its outcome is
                // unknown.
                pending.put(event.process(), operations.size());
                operations.add(new Operation(event, null));
            } else if (event.type().isCompletion()) {
                complete(event);
            }
            events.add(event);
            return this;
        }

        private void complete(Event event) {
            Integer index = pending.get(event.process());
            if (index == null) {
                throw bad(event, "process " + event.process() + " has no pending operation");
            }
            Event invoke = operations.get(index).invoke();
            require(
                    invoke.function().equals(event.function()),
                    event,
                    "process " + event.process() + " waits for " + invoke.function() + " #" + invoke.index());
            require(event.time() >= invoke.time(), event, "it ends before it begins, at " + invoke.time());
            operations.set(index, new Operation(invoke, event));
            pending.remove(event.process());
        }

        public History build() {
            var allEvents = new ArrayList<>(events);
            var allOperations = new ArrayList<>(operations);
            if (!sorted) {
                allEvents.sort(Comparator.comparingLong(Event::time));
                allOperations.sort(Comparator.comparingLong(Operation::begin));
            }
            return new History(allEvents, allOperations);
        }

        private static void require(boolean condition, Event event, String message) {
            if (!condition) {
                throw bad(event, message);
            }
        }

        private static IllegalArgumentException bad(Event event, String what) {
            return new IllegalArgumentException(event.title() + ": " + what);
        }
    }
}
