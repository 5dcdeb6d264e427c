package io.raftlog.verify.nodelog;

import io.raftlog.fault.FaultKind;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/**
 * When a fault affected which nodes, by the machine's clock.
 *
 * <p>Immutable.
 *
 * @param until when the cluster had recovered completely
 */
public record FaultPeriod(FaultKind kind, Set<Integer> nodes, Instant from, Instant until) {
    /** Allows for asynchronous logging, and clocks of different resolution. */
    private static final Duration SLACK = Duration.ofSeconds(2);

    public FaultPeriod {
        nodes = Set.copyOf(nodes);
    }

    boolean covers(Instant time) {
        return !time.isBefore(from.minus(SLACK)) && !time.isAfter(until.plus(SLACK));
    }
}
