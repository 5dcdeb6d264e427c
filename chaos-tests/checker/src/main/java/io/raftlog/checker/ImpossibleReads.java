package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.ABORTED_READ;
import static io.raftlog.checker.Anomaly.FUTURE_READ;
import static io.raftlog.checker.Anomaly.PHANTOM;

import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.Event;
import io.raftlog.history.Operation;
import java.util.stream.Stream;

/**
 * Finds values that could not have been read, in polls with any outcome. Runs in linear time.
 *
 * <ul>
 *   <li>{@code phantom}: the value was never sent to this partition, or its checksum is wrong
 *   <li>{@code aborted-read}: all sends of the value definitely failed. A client that reports an unknown outcome as a
 *       failure causes this anomaly too
 *   <li>{@code future-read}: the first read of the value completed before its first send began. This is impossible, so
 *       the recorder or its clock is broken
 * </ul>
 */
final class ImpossibleReads implements Detector {
    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        return facts.partitions().stream()
                .flatMap(partition -> Stream.concat(
                        partition.traces().stream().flatMap(trace -> ofTrace(partition.key(), trace)),
                        damaged(partition)));
    }

    private static Stream<Finding> ofTrace(String key, Trace trace) {
        if (trace.firstReader().isEmpty()) {
            return Stream.empty();
        }
        Event reader = trace.firstReader().get();
        String read = trace.value() + " was read at " + trace.firstOffset().orElseThrow();
        if (trace.writer().isEmpty()) {
            return Stream.of(Finding.of(PHANTOM, key, read + ", but it was never sent there", reader));
        }
        Operation write = trace.writer().get();
        Stream<Finding> aborted = write.isFail()
                ? Stream.of(Finding.of(ABORTED_READ, key, read + ", although its send failed", write.last(), reader))
                : Stream.empty();
        Stream<Finding> early = reader.time() < trace.firstInvoked()
                ? Stream.of(Finding.of(FUTURE_READ, key, read + " before it was sent", reader, write.invoke()))
                : Stream.empty();
        return Stream.concat(early, aborted);
    }

    private static Stream<Finding> damaged(PartitionFacts partition) {
        return partition.unreadable().stream()
                .map(record -> Finding.of(
                        PHANTOM,
                        partition.key(),
                        "the record read at " + record.offset() + " is damaged",
                        record.reader()));
    }
}
