package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.OVERTAKEN_SEND;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Scan;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * {@code overtaken-send}: one leader appended an earlier and a later request of one connection ({@code x.conn}), but
 * not a request between them. A producer without idempotence sends that one again, and it is appended after the later
 * one. Takes time proportional to the sends times the leader epochs.
 *
 * <p>Faults reorder the records of such a producer in any cluster, so these are allowed: a request on another
 * connection, a change of the leader epoch between the two appends ({@code x.epochs} of the final scan), and a refusal
 * with {@code STORAGE_FULL}.
 */
final class OvertakenSends implements Detector {
    private record Pipeline(long connection, String key) {}

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<Pipeline, Long> lastAppended = new HashMap<>();
        Map<Pipeline, Operation> firstMissing = new HashMap<>();
        var findings = new ArrayList<Finding>();
        for (Operation send : facts.operations("send")) {
            if (send.number("conn").isEmpty()) {
                continue;
            }
            for (MicroOp.Write write : send.writes()) {
                var pipeline = new Pipeline(send.number("conn").getAsLong(), write.key());
                PartitionFacts partition = facts.partition(write.key()).orElseThrow();
                Trace trace = partition.trace(write.value()).orElseThrow();
                if (trace.isInFinal()) {
                    long offset = trace.firstOrdered().orElseThrow();
                    Long before = lastAppended.put(pipeline, offset);
                    Operation missing = firstMissing.remove(pipeline);
                    if (before != null
                            && missing != null
                            && inOneEpoch(partition.scan().orElseThrow(), write.key(), before, offset)) {
                        findings.add(finding(write.key(), missing, send, before, offset));
                    }
                } else if (!send.isOk() && !send.text("err").equals(Optional.of("STORAGE_FULL"))) {
                    firstMissing.putIfAbsent(pipeline, send);
                }
            }
        }
        return findings.stream();
    }

    /** False if the scan does not record where its epochs begin. */
    private static boolean inOneEpoch(Scan scan, String key, long earlier, long later) {
        return scan.operation().source("epochs").object("epochs").get(key) instanceof List<?> starts
                && starts.stream()
                        .noneMatch(start -> start instanceof Long offset && earlier < offset && offset <= later);
    }

    private static Finding finding(String key, Operation missing, Operation later, long before, long after) {
        String what = "one leader appended requests of one connection at %d and %d, but not one between them: %s"
                .formatted(before, after, missing.text("why").orElse("no response"));
        return Finding.of(OVERTAKEN_SEND, key, what, missing.last(), later.last());
    }
}
