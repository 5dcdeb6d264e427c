package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.UNAVAILABLE;

import io.raftlog.checker.facts.Facts;
import io.raftlog.history.Event;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Detects {@code unavailable}: no send was acknowledged for longer than {@code max_gap}. The check applies to the whole
 * cluster, and to each partition while a send to it was pending. The time before the first acknowledgement and after
 * the last one counts too, if sends failed during that time (see {@link AckGaps}). Runs in O(n log n).
 *
 * <p>Time without a healthy majority does not count (see {@link MajorityTime}). A failed send ({@code fail}) counts
 * only if its error is one of the {@code unavailable_errors}, because any other error can also come from a healthy
 * cluster. Sends with {@code x.untimed} are ignored, because their client pauses between sends on purpose.
 */
final class Availability implements Detector {
    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        if (settings.maxGap().isEmpty()) {
            return Stream.empty();
        }
        long maxGap = settings.maxGap().getAsLong();
        List<Operation> sends = Stream.of("send", "txn")
                .flatMap(function -> facts.operations(function).stream())
                .filter(operation -> !operation.writes().isEmpty() && !isRefused(operation, settings))
                .filter(operation -> !operation.flag("untimed"))
                .sorted(Comparator.comparingLong(Operation::begin))
                .toList();
        MajorityTime clock = new MajorityTime(facts.history().events());
        TreeMap<Long, Long> outages = new TreeMap<>();
        var findings = new ArrayList<Finding>();
        new AckGaps(sends).all((before, after, from, to) -> {
            long length = clock.longest(from, to);
            if (length > maxGap) {
                outages.merge(before.time(), after.time(), Math::max);
                findings.add(finding("all partitions", before, after, settings.duration(length)));
            }
        });
        byKey(sends)
                .forEach((key, partitionSends) -> new AckGaps(partitionSends)
                        .whileSendsPending((before, after, from, to) -> {
                            long length = clock.longest(from, to);
                            // Do not report the partition separately if its gap overlaps an outage of the whole
                            // cluster.
                            Map.Entry<Long, Long> outage = outages.lowerEntry(after.time());
                            if (length > maxGap && (outage == null || outage.getValue() <= before.time())) {
                                findings.add(finding(key, before, after, settings.duration(length)));
                            }
                        }));
        return findings.stream();
    }

    private static boolean isRefused(Operation send, Settings settings) {
        return send.isFail()
                && send.text("err")
                        .filter(settings.unavailableErrors()::contains)
                        .isEmpty();
    }

    private static Map<String, List<Operation>> byKey(List<Operation> sends) {
        Map<String, List<Operation>> keys = new TreeMap<>();
        for (Operation send : sends) {
            send.writes().stream()
                    .map(MicroOp.Write::key)
                    .distinct()
                    .forEach(key ->
                            keys.computeIfAbsent(key, k -> new ArrayList<>()).add(send));
        }
        return keys;
    }

    private static Finding finding(String place, Event before, Event after, String length) {
        return Finding.of(UNAVAILABLE, place, "nothing was acknowledged for " + length, before, after);
    }
}
