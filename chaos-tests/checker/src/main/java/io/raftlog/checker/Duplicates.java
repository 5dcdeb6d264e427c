package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.DUPLICATE;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.Operation;
import java.util.stream.Stream;

/**
 * Detects {@code duplicate}: a value was acknowledged or read at several offsets of a partition. This is allowed only
 * if the producer is not idempotent ({@code x.idempotent} is false) and retried the send ({@code x.retries} is above
 * zero). Runs in linear time.
 */
final class Duplicates implements Detector {
    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        return facts.partitions().stream()
                .flatMap(partition -> partition.traces().stream()
                        .filter(trace -> trace.offsetCount() > 1)
                        .filter(trace ->
                                !trace.writer().map(Duplicates::mayRepeat).orElse(false))
                        .map(trace -> finding(partition, trace)));
    }

    private static boolean mayRepeat(Operation write) {
        boolean plain = !write.source("idempotent").flag("idempotent").orElse(true);
        return plain && write.number("retries").orElse(0) > 0;
    }

    private static Finding finding(PartitionFacts partition, Trace trace) {
        return Finding.of(
                DUPLICATE,
                partition.key(),
                trace.value() + " is at " + trace.offsetCount() + " offsets, from "
                        + trace.firstOffset().orElseThrow() + " to "
                        + trace.lastOffset().orElseThrow(),
                trace.events());
    }
}
