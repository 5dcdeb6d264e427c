package io.raftlog.partition;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.BatchSpan;
import io.raftlog.log.PartitionLog;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Passes entries from the thread that appends to the Raft log to a writer thread of the journal. The appending thread holds
 * the Raft log's lock and must not block; the writer thread writes all queued entries with one write.
 *
 * <p>The partition log stores no Raft indexes, so it is aligned with the Raft log by offsets alone. An entry that
 * begins below the end of the partition log overwrites the existing tail. That tail is obsolete: either its entries
 * conflicted with a new leader's (Raft §5.3), or a crash lost its Raft entries. An entry that begins beyond the end
 * would leave a gap, which is an error.
 *
 * <p>Thread-safe; {@link #flush} is called by one thread at a time.
 */
final class WriteQueue {
    /**
     * Largest size of one write, unless a single entry is larger. A write is also limited to the range of offsets that
     * one segment can hold.
     */
    private static final int MAX_WRITE_BYTES = 4 << 20;

    /** An entry to be written or, if {@code command} is null, a truncation of the Raft log at {@code index}. */
    private record Pending(long index, @Nullable AppendBatches command, List<ByteBuffer> data) {
        long baseOffset() {
            return command == null ? Long.MAX_VALUE : command.baseOffset();
        }
    }

    private final PartitionLog log;
    private final ArrayDeque<Pending> queue = new ArrayDeque<>();
    /** End offset of the log including queued entries. */
    private long endOffset;
    /** The Raft index of the last queued entry; -1 at first. A truncation lowers it to the last remaining entry. */
    private long lastIndex = -1;
    /**
     * The Raft index of the last dequeued entry; -1 at first. Dequeuing a truncation lowers it to the last remaining
     * entry.
     */
    private long taken = -1;
    /** The lowest base offset of the entries that are dequeued but not written yet; the maximum if there are none. */
    private long writingFrom = Long.MAX_VALUE;
    /**
     * Whether the next entry may overwrite the tail of the log, which is allowed only after opening and after a
     * truncation. Used only by the writer thread.
     */
    private boolean mayReplace = true;

    WriteQueue(PartitionLog log) {
        this.log = log;
        this.endOffset = log.endOffset();
    }

    /** Offset after the last entry in the Raft log. */
    synchronized long endOffset() {
        return endOffset;
    }

    /**
     * Sets the end offset to {@code offset}, the end of the applied records. Called when this replica begins to lead
     * and has applied its whole Raft log. Any bytes beyond that offset are then leftovers from a crash, and do not
     * count as part of the log. Does nothing if an entry after {@code appliedIndex} has arrived, because that entry is
     * from a newer leader.
     */
    synchronized void settleEnd(long appliedIndex, long offset) {
        if (lastIndex <= appliedIndex) {
            endOffset = offset;
        }
    }

    synchronized void write(long index, AppendBatches command, List<ByteBuffer> data) {
        queue.add(new Pending(index, command, data));
        endOffset = command.nextOffset();
        lastIndex = index;
    }

    /**
     * Whether an entry that begins below this offset is not written yet. Until it is, the log may hold the batches that
     * it replaces.
     */
    synchronized boolean hasUnwrittenBelow(long offset) {
        return writtenEnd(offset) < offset;
    }

    /** The base offset of the first entry that is not written yet, but at most {@code offset}. */
    synchronized long writtenEnd(long offset) {
        return queue.stream().mapToLong(Pending::baseOffset).reduce(Math.min(writingFrom, offset), Math::min);
    }

    synchronized void truncate(long index) {
        queue.add(new Pending(index, null, List.of()));
        lastIndex = Math.min(lastIndex, index - 1);
    }

    /**
     * Writes the entries, without a force, up to {@code index}, inclusive.
     *
     * @return the highest index up to which the data of all current Raft entries is written; -1 if unknown
     */
    long flush(long index) throws IOException {
        var group = new ArrayList<Pending>();
        long groupBytes = 0;
        for (Pending next : takeUpTo(index)) {
            AppendBatches command = next.command();
            if (command == null) {
                mayReplace = true;
                continue;
            }
            long end = group.isEmpty() ? log.endOffset() : endOf(group);
            if (command.baseOffset() > end) {
                throw new IllegalStateException("entry " + next.index() + " begins at offset " + command.baseOffset()
                        + ", but the partition log ends at " + end + ": bytes are missing");
            }
            if (command.baseOffset() < end) {
                // No entries are waiting in `group` here, because only the first entry after a truncation can overwrite
                // batches.
                replaceFrom(command.baseOffset(), end, next.index());
            }
            if (!group.isEmpty()
                    && (groupBytes + command.sizeBytes() > MAX_WRITE_BYTES
                            || command.nextOffset() - startOf(group) > Integer.MAX_VALUE)) {
                append(group);
                group.clear();
                groupBytes = 0;
            }
            mayReplace = false;
            group.add(next);
            groupBytes += command.sizeBytes();
        }
        if (!group.isEmpty()) {
            append(group);
        }
        synchronized (this) {
            writingFrom = Long.MAX_VALUE;
        }
        return written();
    }

    /**
     * Dequeues the entries up to {@code index}. The same index can be in the queue twice, before and after a
     * truncation. {@code index} then means the earlier entry, because the Raft log writes its entries in order. So a call that
     * has dequeued an entry stops at the next truncation in the queue.
     */
    private synchronized List<Pending> takeUpTo(long index) {
        var result = new ArrayList<Pending>();
        boolean entryTaken = false;
        for (Pending next = queue.peek(); next != null; next = queue.peek()) {
            boolean truncation = next.command() == null;
            if (truncation ? entryTaken : next.index() > index) {
                break;
            }
            entryTaken |= !truncation;
            taken = truncation ? Math.min(taken, next.index() - 1) : next.index();
            writingFrom = Math.min(writingFrom, next.baseOffset());
            result.add(queue.remove());
        }
        return result;
    }

    /**
     * The last Raft index whose data is written. Entries at or beyond a queued truncation do not count, because the
     * Raft log has replaced them.
     */
    private synchronized long written() {
        long last = taken;
        for (Pending pending : queue) {
            if (pending.command() == null) {
                last = Math.min(last, pending.index() - 1);
            }
        }
        return last;
    }

    /** Replaces the log's tail by the batches of an entry. Called before the first {@link #write}; see {@link PartitionLog#restore}. */
    synchronized void restore(AppendBatches command, ByteBuffer data, Optional<String> damage) throws IOException {
        try {
            if (!log.rewindTo(command.baseOffset())) {
                log.truncateTo(command.baseOffset());
            }
            log.restore(spansOf(command), data.duplicate(), damage);
        } finally {
            endOffset = log.endOffset();
        }
    }

    /** See {@link PartitionLog#rewindTo}. Called before the first {@link #write}. */
    synchronized boolean rewindTo(long offset) throws IOException {
        try {
            return log.rewindTo(offset);
        } finally {
            endOffset = log.endOffset();
        }
    }

    private void replaceFrom(long offset, long end, long index) throws IOException {
        if (!mayReplace) {
            throw new IllegalStateException("entry " + index + " begins at offset " + offset + ", but the log ends at "
                    + end + " and nothing was truncated");
        }
        log.truncateTo(offset);
    }

    private void append(List<Pending> group) throws IOException {
        var spans = new ArrayList<BatchSpan>();
        var bytes = new ArrayList<ByteBuffer>();
        for (Pending pending : group) {
            spans.addAll(spansOf(Objects.requireNonNull(pending.command())));
            for (ByteBuffer part : pending.data()) {
                // Use a duplicate with its own position, because the same buffers are being sent to followers.
                bytes.add(part.duplicate());
            }
        }
        log.append(spans, bytes);
    }

    private static List<BatchSpan> spansOf(AppendBatches command) {
        var spans = new ArrayList<BatchSpan>(command.batches().size());
        long offset = command.baseOffset();
        for (BatchMeta batch : command.batches()) {
            spans.add(new BatchSpan(
                    offset, offset + batch.count(), batch.sizeBytes(), batch.maxTimestamp(), abortedBy(batch, offset)));
            offset += batch.count();
        }
        return spans;
    }

    private static @Nullable AbortedTransaction abortedBy(BatchMeta batch, long offset) {
        TransactionMarker marker = batch.marker();
        return marker == null || marker.committed()
                ? null
                : new AbortedTransaction(batch.producerId(), marker.firstOffset(), offset, marker.lastStableOffset());
    }

    private static long startOf(List<Pending> group) {
        return Objects.requireNonNull(group.get(0).command()).baseOffset();
    }

    private static long endOf(List<Pending> group) {
        return Objects.requireNonNull(group.getLast().command()).nextOffset();
    }
}
