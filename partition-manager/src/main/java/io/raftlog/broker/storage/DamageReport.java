package io.raftlog.broker.storage;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.protocol.ShellCommand;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What is wrong with a replica, and why the last attempt has not repaired it.
 *
 * <p>Immutable.
 *
 * @param problem the first damage, with its file and position
 * @param missing the offsets for which no node has returned an intact batch
 * @param unanswered the nodes that could not be asked
 * @param incompatible whether a node has some of the missing batches, but compacted too differently
 * @param noOtherIsBetter whether the other replicas that could be asked lack the missing batches too
 * @param failure why the repair could not be written
 */
record DamageReport(
        String problem,
        ImmutableRangeSet<Long> missing,
        List<Integer> unanswered,
        boolean incompatible,
        boolean noOtherIsBetter,
        Optional<String> failure) {

    private static final int MAX_LISTED_RANGES = 10;

    static DamageReport found(String problem) {
        return new DamageReport(problem, ImmutableRangeSet.of(), List.of(), false, false, Optional.empty());
    }

    DamageReport failed(String reason) {
        return new DamageReport(problem, missing, unanswered, incompatible, noOtherIsBetter, Optional.of(reason));
    }

    /** @param partition as in {@code orders/0} */
    StatusNotice toNotice(String partition, int nodeId) {
        String replica = "the replica of " + partition + " on node " + nodeId;
        if (missing.isEmpty()) {
            return notice(
                    partition,
                    replica + " is damaged: " + problem
                            + failure.map(reason -> "; its repair has failed: " + reason)
                                    .orElse(""),
                    failure.isPresent()
                            ? "check the disk and its free space; the node keeps trying"
                            : "check the disk; the batches are being repaired from the other replicas");
        }
        String lacks = replica + " has no intact copy of " + describe(missing) + " (" + problem + "), and ";
        String skip = ShellCommand.of("partition skip", partition)
                .with("--offsets", inclusive(missing.span(), "-"))
                .with("--apply")
                .toString();
        if (incompatible) {
            return notice(
                    partition,
                    lacks + "the other copies are compacted too differently. Consumers wait there",
                    "the replica is rebuilt if that can help. Or take their records, although deleted keys may come back: "
                            + skip);
        }
        return unanswered.isEmpty()
                ? notice(
                        partition,
                        lacks + "no other node has one. Consumers wait there",
                        "give these records up, so that consumers continue: " + skip)
                : notice(
                        partition,
                        lacks + "no other node that responds has one. Consumers wait there",
                        "start or upgrade " + nodes(unanswered) + ", which may have them. Or give them up: " + skip
                                + " --force");
    }

    private static StatusNotice notice(String partition, String message, String hint) {
        return new StatusNotice(ErrorCode.RECORDS_DAMAGED, partition, message, hint, Severity.PROBLEM);
    }

    static String nodes(List<Integer> nodeIds) {
        return (nodeIds.size() == 1 ? "node " : "nodes ")
                + nodeIds.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    /** As in "offset 5" or "offsets 5 to 9, 12". */
    static String describe(RangeSet<Long> offsets) {
        int more = offsets.asRanges().size() - MAX_LISTED_RANGES;
        boolean single = offsets.span().upperEndpoint() - offsets.span().lowerEndpoint() == 1;
        return (single ? "offset " : "offsets ")
                + offsets.asRanges().stream()
                        .limit(MAX_LISTED_RANGES)
                        .map(range -> inclusive(range, " to "))
                        .collect(Collectors.joining(", "))
                + (more > 0 ? " and " + more + " more ranges" : "");
    }

    private static String inclusive(Range<Long> offsets, String separator) {
        long last = offsets.upperEndpoint() - 1;
        return offsets.lowerEndpoint() == last ? String.valueOf(last) : offsets.lowerEndpoint() + separator + last;
    }
}
