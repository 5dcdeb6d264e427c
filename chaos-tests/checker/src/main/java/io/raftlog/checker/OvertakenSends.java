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
 * Detects {@code overtaken-send}: of three requests on one connection ({@code x.conn}), the same leader appended the
 * first and the third, but not the second. A non-idempotent producer would retry the second request, which would
 * reorder its records. Takes time proportional to the number of sends times the number of leader epochs.
 *
 * <p>No cluster can keep the records of a non-idempotent producer in order during faults. The second request may
 * therefore be missing if the third used another connection, or if the leader epoch changed in between
 * ({@code x.epochs} of the final scan). It may also be missing if it was rejected with {@code STORAGE_FULL}.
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

    /**
     * Returns whether both offsets are in the same leader epoch. Returns false if the scan has no epoch information.
     */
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
