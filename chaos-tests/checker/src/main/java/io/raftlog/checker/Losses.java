package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.LOST_ACKED;
import static io.raftlog.checker.Anomaly.LOST_WRITE;
import static io.raftlog.checker.Anomaly.VANISHED_READ;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Scan;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.Event;
import io.raftlog.history.Operation;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Finds records that were lost. Runs in linear time. Offsets below the start of the log are ignored, because those
 * records may have been deleted. Compacted partitions are checked by {@link CompactedKeys}.
 *
 * <ul>
 *   <li>{@code lost-acked}: a record was acknowledged before the final scan began, but is not in the scan
 *   <li>{@code vanished-read}: a record was read before the final scan began, but is not in the scan. Values whose send
 *       failed, or that were never sent, are ignored, because they should not have been read at all
 *   <li>{@code lost-write}: a record was written and never read, although a value at its offset or above was read. This
 *       check needs no final scan, so it also finds losses in a run that crashed
 * </ul>
 */
final class Losses implements Detector {
    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        return facts.partitions().stream()
                .filter(partition -> !partition.isCompacted())
                .flatMap(partition -> Stream.concat(
                        partition.scan().stream().flatMap(scan -> missing(partition, scan)),
                        neverRead(partition, settings)));
    }

    private static Stream<Finding> missing(PartitionFacts partition, Scan scan) {
        return partition.traces().stream()
                .filter(trace -> !trace.isInFinal())
                .filter(trace -> !isBelow(trace, scan.start()))
                .flatMap(trace -> Stream.concat(lostAcked(partition, scan, trace), vanished(partition, scan, trace)));
    }

    private static boolean isBelow(Trace trace, long start) {
        OptionalLong offset = trace.lastOffset();
        return offset.isPresent() && offset.getAsLong() < start;
    }

    private static Stream<Finding> lostAcked(PartitionFacts partition, Scan scan, Trace trace) {
        return trace.writer().stream()
                .filter(write -> write.isOk() && scan.follows(write))
                .map(write -> Finding.of(
                        LOST_ACKED,
                        partition.key(),
                        trace.value() + " was acknowledged" + at(trace.acknowledgedOffset())
                                + " and is not in the final scan",
                        write.last(),
                        scan.operation().last()));
    }

    private static Stream<Finding> vanished(PartitionFacts partition, Scan scan, Trace trace) {
        boolean mayBeRead = trace.writer().filter(write -> !write.isFail()).isPresent();
        return trace.firstReader().stream()
                .filter(reader -> mayBeRead && reader.time() < scan.operation().begin())
                .map(reader -> Finding.of(
                        VANISHED_READ,
                        partition.key(),
                        trace.value() + " was read" + at(trace.lastOffset()) + " and is not in the final scan",
                        reader,
                        scan.operation().last()));
    }

    private static Stream<Finding> neverRead(PartitionFacts partition, Settings settings) {
        OptionalLong highestRead = partition.traces().stream()
                .filter(trace -> trace.firstReader().isPresent())
                .mapToLong(trace -> trace.firstOffset().orElseThrow())
                .max();
        if (highestRead.isEmpty()) {
            return Stream.empty();
        }
        long start = partition.scan().map(Scan::start).orElse(settings.logStart(partition.key()));
        return partition.traces().stream()
                // A value that was never read has a known offset only if it was acknowledged, or if another value of
                // the same operation was read.
                .filter(trace -> trace.offsetCount() > 0 && trace.firstReader().isEmpty())
                .filter(trace -> trace.lastOffset().orElseThrow() <= highestRead.getAsLong())
                .filter(trace -> !isBelow(trace, start))
                .map(trace -> Finding.of(
                        LOST_WRITE,
                        partition.key(),
                        trace.value() + " was written" + at(trace.lastOffset()) + " and never read; reads reached "
                                + highestRead.getAsLong(),
                        writer(trace)));
    }

    private static Event writer(Trace trace) {
        return trace.writer().map(Operation::last).orElseThrow();
    }

    private static String at(OptionalLong offset) {
        return offset.isPresent() ? " at " + offset.getAsLong() : "";
    }
}
