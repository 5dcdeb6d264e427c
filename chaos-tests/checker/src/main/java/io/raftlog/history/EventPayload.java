package io.raftlog.history;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The payload of an event: the field {@code v}.
 *
 * <p>Immutable.
 */
public sealed interface EventPayload {
    /** The payload of events that carry no data. */
    EventPayload NOTHING = new Nothing();

    static EventPayload of(MicroOp... steps) {
        return new Steps(List.of(steps));
    }

    static EventPayload of(List<MicroOp> steps) {
        return new Steps(steps);
    }

    /**
     * Creates a payload with one partition's offset, for the operations {@code commit}, {@code committed},
     * {@code begin} and {@code end}.
     */
    static EventPayload offset(String key, long offset) {
        return new Offsets(Map.of(key, OptionalLong.of(offset)));
    }

    /** Creates the payload of {@code assign}, {@code subscribe}, {@code seek}, {@code joined} and {@code revoked}. */
    static EventPayload keys(List<String> keys) {
        return new Keys(keys);
    }

    /** Creates the payload of {@code create}, {@code delete} and {@code describe} for a topic with a known id. */
    static EventPayload topic(String name, String id) {
        return new Topics(Map.of(name, Optional.of(id)));
    }

    /** Like {@link #topic(String, String)}, for a topic that does not exist or whose id is unknown. */
    static EventPayload topic(String name) {
        return new Topics(Map.of(name, Optional.empty()));
    }

    /** Creates a payload from any maps, lists, strings, numbers and booleans. */
    static EventPayload json(Object json) {
        return new Other(PlainJson.copy(json));
    }

    /** The payload of {@code send}, {@code poll}, {@code txn}, {@code final} and {@code dump}. */
    record Steps(List<MicroOp> steps) implements EventPayload {
        public Steps {
            steps = List.copyOf(steps);
        }
    }

    /** An offset for each partition. The value is empty for a partition without an offset. */
    record Offsets(Map<String, OptionalLong> offsets) implements EventPayload {
        public Offsets {
            offsets = Collections.unmodifiableMap(new LinkedHashMap<>(offsets));
        }
    }

    /** A list of partition keys, such as {@code orders/0}. */
    record Keys(List<String> keys) implements EventPayload {
        public Keys {
            keys = List.copyOf(keys);
        }
    }

    /** Topic ids by topic name. An id is empty if it is unknown or the topic does not exist. */
    record Topics(Map<String, Optional<String>> ids) implements EventPayload {
        public Topics {
            ids = Collections.unmodifiableMap(new LinkedHashMap<>(ids));
        }
    }

    /** An arbitrary JSON value. */
    record Other(Object json) implements EventPayload {}

    /** See {@link #NOTHING}. */
    record Nothing() implements EventPayload {}
}
