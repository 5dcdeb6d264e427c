package io.raftlog.partition;

import io.raftlog.log.CheckpointedExtent;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.raft.EntryPosition;
import java.util.List;

/**
 * A snapshot of a partition's state, excluding its records, as of one Raft entry. State and position are always stored
 * together. Together with the segments up to {@code nextOffset}, a checkpoint replaces all Raft entries up to
 * {@code applied}.
 *
 * <p>Immutable.
 *
 * @param applied the last Raft entry that the checkpoint includes
 * @param nextOffset offset after the last record
 * @param epochs the leader epochs with their start offsets, oldest first
 * @param producers the checkpoint's own copy, which must not be changed
 * @param truncatedTerm the term of the last truncation of committed records; 0 if there was none
 * @param compactionLimit the first offset that a mirror does not compact; {@link #NO_COMPACTION_LIMIT} by default
 * @param remote the records that are in the bucket, and that the segment files need not hold
 */
public record PartitionCheckpoint(
        EntryPosition applied,
        long nextOffset,
        long logStartOffset,
        List<EpochStart> epochs,
        ProducerTable producers,
        StoredQueues queues,
        long truncatedTerm,
        long compactionLimit,
        RemoteSegments remote) {
    public static final long NO_COMPACTION_LIMIT = Long.MAX_VALUE;

    /** A checkpoint of a partition that is not tiered, and that no mirror has truncated or limited. */
    public PartitionCheckpoint(
            EntryPosition applied,
            long nextOffset,
            long logStartOffset,
            List<EpochStart> epochs,
            ProducerTable producers,
            StoredQueues queues) {
        this(
                applied,
                nextOffset,
                logStartOffset,
                epochs,
                producers,
                queues,
                0,
                NO_COMPACTION_LIMIT,
                RemoteSegments.NONE);
    }

    /** The range of offsets that the segment files must hold. */
    CheckpointedExtent extent() {
        return new CheckpointedExtent(Math.max(logStartOffset, remote.endOffset()), nextOffset);
    }

    /** The offset below which the bucket can take the place of the segment files. The last batch stays, because it identifies the log. */
    long remoteOnlyLimit() {
        return Math.max(0, Math.min(remote.endOffset(), nextOffset - 1));
    }

    public PartitionCheckpoint {
        epochs = List.copyOf(epochs);
        producers = producers.copy();
        if (applied.index() < 0
                || logStartOffset < 0
                || logStartOffset > nextOffset
                || remote.endOffset() > nextOffset) {
            throw new IllegalArgumentException(
                    "checkpoint at " + applied + " of a log from offset " + logStartOffset + " to " + nextOffset);
        }
    }
}
