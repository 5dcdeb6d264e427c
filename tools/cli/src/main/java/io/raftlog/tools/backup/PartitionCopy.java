package io.raftlog.tools.backup;

import io.raftlog.client.admin.Copies;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.OpenTransaction;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.mirror.Workers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies the records of one partition into files: first up to its current end, and then up to the backup's {@link Moment}.
 *
 * <p>Confined to one thread at a time.
 */
final class PartitionCopy {
    /** Called whenever a file is finished. */
    interface Progress {
        void reached(Partition partition) throws IOException;
    }

    /** The number of consecutive empty reads after which a warning is printed. Each such read takes half a second. */
    private static final int EMPTY_READS_BEFORE_WARNING = 10;

    private final Copies copies;
    private final PartitionId id;
    private final String name;
    private final NewBackup.PartitionWriter target;
    private final Backup.Listener listener;
    private final Progress progress;
    private final List<RecordFile> files = new ArrayList<>();
    private @Nullable RecordFileWriter writer;
    private long first;
    private long next;
    private long records;
    private List<OpenTransaction> open = new ArrayList<>();

    /** @param name the partition name to use in messages */
    PartitionCopy(
            Copies copies,
            PartitionId id,
            String name,
            NewBackup.PartitionWriter target,
            Backup.Listener listener,
            Progress progress) {
        this.copies = copies;
        this.id = id;
        this.name = name;
        this.target = target;
        this.listener = listener;
        this.progress = progress;
    }

    /** Takes over the files of an earlier backup, and returns the partition's end offset. */
    long begin() throws Exception {
        first = Workers.await(copies.firstOffset(id));
        long end = Workers.await(copies.endOffset(id));
        files.addAll(target.reuse(first));
        removeDiverged(end);
        next = files.isEmpty() ? first : files.getLast().end();
        return end;
    }

    /**
     * Copies the records up to an end, and waits for the transactions that are open there.
     *
     * @return whether offsets were without a record, so that compaction may have replaced it with a later one
     */
    boolean copyTo(Copies.End end) throws Exception {
        open = new ArrayList<>();
        end.openTransactions()
                .forEach((producerId, firstOffset) -> open.add(new OpenTransaction(producerId, firstOffset, 0)));
        long missingBefore = next - records;
        try {
            readTo(end.offset());
            finishFile();
        } finally {
            if (writer != null) {
                writer.discard();
                writer = null;
            }
        }
        return next - records > missingBefore;
    }

    /**
     * Removes the files that were taken over from an earlier backup but do not match the partition's log. Such files
     * exist if a recovery from a lost majority has truncated the log. A batch includes its offset and leader epoch, so
     * if one batch matches, all earlier ones do (Raft §5.3), and the search stops there.
     */
    private void removeDiverged(long end) throws Exception {
        while (!files.isEmpty()) {
            RecordFile last = files.getLast();
            if (last.end() <= end && matchesPartition(last)) {
                return;
            }
            target.remove(last.first());
            files.remove(last);
        }
    }

    private boolean matchesPartition(RecordFile file) throws Exception {
        try {
            Iterator<RecordBatch> batches = RecordBatches.in(Workers.await(copies.read(id, file.end() - 1)))
                    .iterator();
            return batches.hasNext() && file.endsWith(target, batches.next());
        } catch (RaftlogException e) {
            if (e.code() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                throw e;
            }
            // Retention has deleted the file's records since the copy began.
            return false;
        }
    }

    private void readTo(long end) throws Exception {
        int emptyReads = 0;
        while (next < end) {
            ByteBuffer read = read();
            write(read, end);
            listener.onRead(read.remaining());
            emptyReads = read.hasRemaining() ? 0 : emptyReads + 1;
            if (emptyReads == EMPTY_READS_BEFORE_WARNING) {
                listener.warn(name + ": waiting for a transaction to end");
            }
        }
    }

    private ByteBuffer read() throws Exception {
        try {
            return Workers.await(copies.read(id, next));
        } catch (RaftlogException e) {
            long logStartOffset = e.code() == ErrorCode.OFFSET_OUT_OF_RANGE ? Workers.await(copies.firstOffset(id)) : 0;
            if (logStartOffset <= next) {
                throw e;
            }
            // Retention has deleted the records at this offset since the copy began.
            next = logStartOffset;
            return ByteBuffer.allocate(0);
        }
    }

    private void write(ByteBuffer read, long end) throws IOException {
        for (RecordBatch batch : RecordBatches.in(read)) {
            if (!batch.crcMatches()) {
                throw CommandFailure.of(
                        ErrorCode.CORRUPT_BATCH, name + ": the leader sent " + batch + " with a wrong checksum");
            }
            if (batch.nextOffset() > next && batch.baseOffset() < end) {
                // An empty batch is not written to the backup. It only advances the offset.
                if (batch.count() > 0) {
                    fileFor(batch).write(batch);
                    records += batch.count();
                    open.replaceAll(each -> each.includes(batch)
                            ? new OpenTransaction(each.producerId(), each.firstOffset(), each.records() + batch.count())
                            : each);
                }
                next = batch.count() > 0 ? batch.nextOffset() : Math.min(end, batch.nextOffset());
            }
        }
    }

    private RecordFileWriter fileFor(RecordBatch batch) throws IOException {
        if (writer != null && writer.bytes() + batch.sizeInBytes() > target.maxFileBytes()) {
            finishFile();
        }
        RecordFileWriter file = writer == null ? new RecordFileWriter(target, batch.baseOffset()) : writer;
        writer = file;
        return file;
    }

    private void finishFile() throws IOException {
        if (writer != null) {
            files.add(writer.finish());
            writer.close();
            writer = null;
        }
        progress.reached(new Partition(id.partition(), first, next, files, open));
    }
}
