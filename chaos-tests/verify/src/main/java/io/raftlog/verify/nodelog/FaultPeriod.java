package io.raftlog.verify.nodelog;

import io.raftlog.fault.FaultKind;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/**
 * The wall-clock period during which a fault affected a set of nodes.
 *
 * <p>Immutable.
 *
 * @param until when the cluster had recovered completely
 */
public record FaultPeriod(FaultKind kind, Set<Integer> nodes, Instant from, Instant until) {
    /** The tolerance at both ends of the period, for asynchronous logging and differences in clock resolution. */
    private static final Duration SLACK = Duration.ofSeconds(2);

    public FaultPeriod {
        nodes = Set.copyOf(nodes);
    }

    boolean covers(Instant time) {
        return !time.isBefore(from.minus(SLACK)) && !time.isAfter(until.plus(SLACK));
    }
}
