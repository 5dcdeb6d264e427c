package io.raftlog.tools.backup;

import com.google.common.hash.Hashing;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.partition.v1.TieredTopic;
import io.raftlog.tools.admin.Units;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One log of a tiered partition in the bucket.
 *
 * <p>Immutable.
 *
 * @param start the log start offset
 * @param committedEnd the segments below this offset are known to have been in the partition's Raft log
 * @param term that of the leader whose manifest lists it; empty if it was put together from objects that no manifest lists
 * @param written by the clock of the store
 */
record PartitionHistory(
        TieredTopic topic, long start, RemoteSegments remote, long committedEnd, OptionalLong term, Instant written) {
    /** The offset after the last record. */
    long end() {
        return Math.max(start, remote.endOffset());
    }

    /** The name by which the operator chooses it. It differs between partitions with the same records. */
    String id(String partition) {
        long last =
                remote.segments().isEmpty() ? 0 : remote.segments().getLast().hash();
        return id(partition, end(), last);
    }

    /** The ids that it had after each of its uploads, unless it was trimmed since. */
    Stream<String> earlierIds(String partition) {
        return remote.segments().stream().map(segment -> id(partition, segment.endOffset(), segment.hash()));
    }

    private String id(String partition, long end, long lastHash) {
        return HexFormat.of()
                .toHexDigits(Hashing.sha256()
                        .newHasher()
                        .putUnencodedChars(partition)
                        .putLong(start)
                        .putLong(end)
                        .putLong(lastHash)
                        .hash()
                        .asInt());
    }

    /** Whether a leader of this log may have uploaded a segment, without its entry being committed. */
    boolean mayHaveUploaded(RemoteSegment segment) {
        boolean wasCut = remote.ownedEnds().values().stream().anyMatch(owned -> owned > end());
        return !wasCut
                && segment.baseOffset() <= end()
                && (term.isEmpty() || segment.generation() == RecoveryPlan.recoveriesBefore(term.getAsLong()));
    }

    /** Whether this log has ever listed a segment that reaches as far, even if it has trimmed it since. */
    boolean hasPassed(RemoteSegment segment) {
        return segment.objectEndOffset() <= remote.ownedEnds().getOrDefault(segment.generation(), 0L);
    }

    /** Whether it lists a segment's offsets from a log start offset on. A recovery that has lost its list uploads them again. */
    boolean spans(RemoteSegment segment, long from) {
        return start <= Math.max(from, segment.baseOffset()) && segment.objectEndOffset() <= remote.endOffset();
    }

    /** Whether it lists all records of another. */
    boolean contains(PartitionHistory other) {
        return start <= other.start && Set.copyOf(remote.segments()).containsAll(other.remote.segments());
    }

    /** Whether {@link #endingWith} leaves no gap. */
    boolean reaches(RemoteSegment segment) {
        long base = remote.segments().isEmpty()
                ? start
                : remote.segments().getFirst().baseOffset();
        return base <= segment.baseOffset() && segment.baseOffset() <= end() && start < segment.endOffset();
    }

    /** This log, with a segment in place of its offsets from that segment's base offset on. */
    PartitionHistory endingWith(RemoteSegment segment) {
        List<RemoteSegment> segments =
                new ArrayList<>(remote.cutTo(0, segment.baseOffset()).segments());
        segments.add(segment);
        return new PartitionHistory(
                topic, start, new RemoteSegments(segments, remote.ownedEnds(), false), committedEnd, term, written);
    }

    String describe() {
        return (start == end() ? "no records" : "offsets " + start + " to " + (end() - 1)) + ", "
                + Units.bytes(remote.sizeBytes()) + ", written " + written.truncatedTo(ChronoUnit.SECONDS)
                + (term.isPresent() ? " in term " + term.getAsLong() : ", without a manifest");
    }
}
