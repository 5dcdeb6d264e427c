package io.raftlog.partition;

import io.raftlog.log.CheckpointedExtent;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.RecordBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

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
 * @param producers in the order of their latest append, oldest first
 */
public record PartitionCheckpoint(
        EntryPosition applied,
        long nextOffset,
        long logStartOffset,
        List<EpochStart> epochs,
        List<Producer> producers) {

    /**
     * The state of one producer.
     *
     * @param newest its most recent batches, oldest first
     * @param transaction its latest transaction; null if it had none
     * @param lastTimestamp the largest timestamp of its latest batch, which may be a marker; -1 if there is none
     */
    public record Producer(
            long id,
            short epoch,
            List<RecentBatch> newest,
            @Nullable LatestTransaction transaction,
            long lastTimestamp) {
        public Producer {
            newest = List.copyOf(newest);
        }

        /** Creates a producer state without a last timestamp. */
        public Producer(long id, short epoch, List<RecentBatch> newest, @Nullable LatestTransaction transaction) {
            this(id, epoch, newest, transaction, RecordBatch.NO_TIMESTAMP);
        }

        /** Creates a producer state without a transaction or a last timestamp. */
        public Producer(long id, short epoch, List<RecentBatch> newest) {
            this(id, epoch, newest, null);
        }
    }

    /** The range of offsets that the segment files must hold. */
    CheckpointedExtent extent() {
        return new CheckpointedExtent(logStartOffset, nextOffset);
    }

    public PartitionCheckpoint {
        epochs = List.copyOf(epochs);
        producers = List.copyOf(producers);
        if (applied.index() < 0 || logStartOffset < 0 || logStartOffset > nextOffset) {
            throw new IllegalArgumentException(
                    "checkpoint at " + applied + " of a log from offset " + logStartOffset + " to " + nextOffset);
        }
    }
}
