package io.raftlog.checker.facts;

import io.raftlog.history.Operation;
import io.raftlog.history.Read;
import java.util.List;

/**
 * The full content of a partition, as read by the last successful {@code final} operation.
 *
 * <p>Immutable.
 *
 * @param start the first offset of the log: records below it may have been deleted
 */
public record Scan(Operation operation, List<Read> reads, long start) {
    public Scan {
        reads = List.copyOf(reads);
    }

    /** Whether {@code other} completed before this scan began. */
    public boolean follows(Operation other) {
        return other.precedes(operation);
    }
}
