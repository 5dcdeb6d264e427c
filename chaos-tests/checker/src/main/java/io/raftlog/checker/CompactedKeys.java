package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.LOST_KEY;
import static io.raftlog.checker.Anomaly.RESURRECTED_KEY;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Scan;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.Operation;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that the final scan of a compacted partition has the last value of each record key (the event field
 * {@code x.k}). Compaction may remove any record that is followed by a later record with the same key. Compaction may
 * also remove a tombstone ({@code x.tombstone}), but only after it has removed all earlier values of the key. The scan
 * must take less than the topic's {@code delete.retention.ms}. Runs in O(n log n).
 *
 * <ul>
 *   <li>{@code lost-key}: the scan has neither the last acknowledged value of a key nor a later record with that key,
 *       and no tombstone explains the loss
 *   <li>{@code resurrected-key}: a tombstone is gone, and the last record of its key in the scan is an older value
 * </ul>
 */
final class CompactedKeys implements Detector {
    private record Sent(Trace trace, Operation send) {
        boolean isTombstone() {
            return send.flag("tombstone");
        }

        long offset() {
            return trace.lastOrdered().orElse(-1);
        }
    }

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        return facts.partitions().stream()
                .filter(PartitionFacts::isCompacted)
                .flatMap(partition -> partition.scan().stream()
                        .flatMap(scan -> byKey(partition).entrySet().stream()
                                .flatMap(key ->
                                        check(partition.key() + " key " + key.getKey(), key.getValue(), scan)
                                                .stream())));
    }

    private static Map<String, List<Sent>> byKey(PartitionFacts partition) {
        return partition.traces().stream()
                .flatMap(trace -> trace.writer().stream().map(send -> new Sent(trace, send)))
                .filter(sent -> !sent.send().isFail() && sent.send().text("k").isPresent())
                .collect(Collectors.groupingBy(
                        sent -> sent.send().text("k").orElseThrow(), TreeMap::new, Collectors.toList()));
    }

    private static Optional<Finding> check(String place, List<Sent> records, Scan scan) {
        Optional<Sent> scanned =
                last(records.stream().filter(sent -> sent.trace().isInFinal()));
        Sent acknowledged =
                last(records.stream().filter(sent -> scan.follows(sent.send()))).orElse(null);
        if (acknowledged == null
                || acknowledged.offset() < scan.start()
                || scanned.filter(sent -> sent.offset() >= acknowledged.offset())
                        .isPresent()) {
            return Optional.empty();
        }
        String last = acknowledged.trace().value() + " at " + acknowledged.offset();
        // A tombstone with an unknown outcome may also have deleted the key, because it can be appended late.
        boolean mayBeDeleted = acknowledged.isTombstone()
                || records.stream().anyMatch(sent -> sent.isTombstone() && !scan.follows(sent.send()));
        if (!mayBeDeleted) {
            return Optional.of(Finding.of(
                    LOST_KEY,
                    place,
                    "its last value, " + last + ", is not in the final scan",
                    acknowledged.send().last(),
                    scan.operation().last()));
        }
        return scanned.filter(sent -> !sent.isTombstone())
                .map(older -> Finding.of(
                        RESURRECTED_KEY,
                        place,
                        "the final scan ends with " + older.trace().value() + " at " + older.offset() + ", although "
                                + last + " had replaced it",
                        acknowledged.send().last(),
                        scan.operation().last()));
    }

    private static Optional<Sent> last(Stream<Sent> records) {
        return records.max(Comparator.comparingLong(Sent::offset));
    }
}
