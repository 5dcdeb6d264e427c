package io.raftlog.checker;

import io.raftlog.checker.facts.Facts;
import java.util.stream.Stream;

/**
 * Finds one anomaly, or a family of anomalies. A detector is a pure function, and takes at most O(n log n) for a
 * history of n events.
 */
@FunctionalInterface
interface Detector {
    Stream<Finding> find(Facts facts, Settings settings);
}
