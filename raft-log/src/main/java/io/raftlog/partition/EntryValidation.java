package io.raftlog.partition;

import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Truncate;
import io.raftlog.raft.IncomingEntry;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongSupplier;

/** Checks that the entries of a partition can be written and applied, before they enter its Raft log. */
final class EntryValidation {
    /** In place of the end offset while a truncation is not applied. */
    private static final long TRUNCATING = Long.MAX_VALUE;

    private EntryValidation() {}

    /**
     * Throws if a follower could not write or apply the entries. The cost depends on the number of batches, not on
     * their size: only the batch headers are read.
     *
     * @param preceding the unapplied commands before the entries, newest first
     * @param appliedEnd supplies the next offset of the applied state
     */
    static void validate(List<IncomingEntry> entries, Iterator<ByteBuffer> preceding, LongSupplier appliedEnd) {
        long offset = endOffset(preceding, appliedEnd);
        for (IncomingEntry entry : entries) {
            PartitionLogCommand command = PartitionLogCommandCodec.decode(entry.command());
            if (command instanceof AppendBatches append) {
                if (offset == TRUNCATING) {
                    // The batches would overwrite those of committed entries, which a restart would still replay. The
                    // leader retries.
                    throw new UncheckedIOException(
                            new IOException(entry.position() + " follows a truncation that is not applied yet"));
                }
                require(append.term() == entry.position().term(), entry, "was decided in another term");
                require(append.baseOffset() == offset, entry, "does not begin at the end of the log");
                require(isWritable(append), entry, "has too many offsets or an invalid transaction");
                require(describes(append, entry.data()), entry, "does not match its data");
                offset = append.nextOffset();
            } else {
                require(!entry.data().hasRemaining(), entry, "has data but is not an append");
                if (command instanceof Truncate truncate) {
                    require(truncate.offset() <= offset, entry, "truncates beyond the end of the log");
                    offset = TRUNCATING;
                }
            }
        }
    }

    private static long endOffset(Iterator<ByteBuffer> preceding, LongSupplier appliedEnd) {
        while (preceding.hasNext()) {
            PartitionLogCommand command = PartitionLogCommandCodec.decode(preceding.next());
            if (command instanceof AppendBatches append) {
                return append.nextOffset();
            } else if (command instanceof Truncate) {
                return TRUNCATING;
            }
        }
        return appliedEnd.getAsLong();
    }

    /**
     * Whether the batches can be represented in a segment and its index of aborted transactions. The number of offsets
     * must fit into an int. Each marker needs a producer id, and a first offset that is not after the marker.
     */
    static boolean isWritable(AppendBatches append) {
        long offset = append.baseOffset();
        for (BatchMeta batch : append.batches()) {
            TransactionMarker marker = batch.marker();
            if (marker != null && (!batch.idempotent() || marker.firstOffset() > offset)) {
                return false;
            }
            offset += batch.count();
        }
        return offset - append.baseOffset() <= Integer.MAX_VALUE;
    }

    private static boolean describes(AppendBatches append, ByteBuffer data) {
        Iterator<RecordBatch> found = RecordBatches.in(data).iterator();
        long offset = append.baseOffset();
        for (BatchMeta expected : append.batches()) {
            if (!found.hasNext() || !expected.describes(found.next(), offset)) {
                return false;
            }
            offset += expected.count();
        }
        return append.sizeBytes() == data.remaining();
    }

    private static void require(boolean valid, IncomingEntry entry, String problem) {
        if (!valid) {
            throw new IllegalArgumentException(entry.position() + " " + problem);
        }
    }
}
