package io.raftlog.history;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * One step of an operation on records: a send, with or without its offset, or a poll.
 *
 * <p>Immutable.
 */
public sealed interface MicroOp {
    /** A record sent to a partition. */
    sealed interface Write extends MicroOp {
        String key();

        Value value();
    }

    /** A send whose offset is unknown. */
    record Send(String key, Value value) implements Write {
        public Send {
            Objects.requireNonNull(key);
            Objects.requireNonNull(value);
        }
    }

    /** A send that was acknowledged at this offset. */
    record Sent(String key, long offset, Value value) implements Write {
        public Sent {
            Objects.requireNonNull(key);
            Objects.requireNonNull(value);
        }
    }

    /** A request for records. */
    record Poll() implements MicroOp {}

    /** The records of a poll, by partition and in order. */
    record Polled(Map<String, List<Read>> reads) implements MicroOp {
        public Polled {
            var copy = new LinkedHashMap<String, List<Read>>();
            reads.forEach((key, read) -> copy.put(key, List.copyOf(read)));
            reads = Collections.unmodifiableMap(copy);
        }
    }
}
