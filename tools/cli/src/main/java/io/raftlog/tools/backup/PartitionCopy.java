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
import io.raftlog.tools.backup.Manifest.Topic;
import io.raftlog.tools.backup.Witnesses.Witness;
import io.raftlog.tools.mirror.Workers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies the records of one partition into files: first up to its current end, and then up to the backup's {@link Moment}. Its files always
 * have all records of one history from {@code first} to {@code next}.
 *
 * <p>Confined to one thread at a time.
 */
final class PartitionCopy {
    /** Called whenever a file is finished. */
    interface Progress {
        void reached(Partition partition) throws IOException;
    }

    /** What a copy has found between its two ends. */
    enum Outcome {
        /** Each offset had a record. */
        CONTIGUOUS,
        /** Offsets were without a record, so compaction may have replaced it with a later one. */
        WITH_GAPS,
        /** Retention or a trim has deleted records before they were read. */
        OVERTAKEN
    }

    /** The number of consecutive empty reads after which a warning is printed. Each such read takes half a second. */
    private static final int EMPTY_READS_BEFORE_WARNING = 10;

    private static final int WITNESS_READ_BYTES = 16 << 10;

    private final Copies copies;
    private final Topic topic;
    private final PartitionId id;
    private final NewBackup backup;
    private final Storage.PartitionWriter target;
    private final Backup.Listener listener;
    private final Progress progress;
    private final List<RecordFile> files = new ArrayList<>();
    private Witnesses witnesses = new Witnesses(List.of(), 0);
    private @Nullable RecordFileWriter writer;
    private long first;
    private long next;
    private long records;
    private boolean overtaken;
    private List<OpenTransaction> open = new ArrayList<>();

    /** The end of the last {@link #copyTo}; -1 before the first. */
    private long reached = -1;

    private int leaderEpoch = RecordBatch.NO_LEADER_EPOCH;

    PartitionCopy(
            Copies copies, Topic topic, int partition, NewBackup backup, Backup.Listener listener, Progress progress)
            throws IOException {
        this.copies = copies;
        this.topic = topic;
        this.id = new PartitionId(topic.id(), partition);
        this.backup = backup;
        this.target = backup.writer(topic, partition);
        this.listener = listener;
        this.progress = progress;
    }

    /**
     * Shares the files of an earlier backup, and returns the partition's end offset.
     *
     * @param otherHistories gets the earlier backups that the log does not continue
     */
    long begin(Consumer<StoredBackup> otherHistories) throws Exception {
        startAt(logStartOffset());
        long end = Workers.await(copies.endOffset(id));
        for (StoredBackup earlier : backup.predecessors()) {
            Topic known = earlier.manifest().topic(topic.id()).orElse(null);
            if (known == null || known.partitions().size() <= id.partition()) {
                continue;
            }
            Partition partition = known.partitions().get(id.partition());
            // A key may have been deleted since, and its tombstone compacted away. An old file would resurrect that
            // key.
            boolean shareable = !known.compacted() && !topic.compacted();
            if (partition.end() > end || (shareable && !allHold(partition.witnesses()))) {
                otherHistories.accept(earlier);
            } else if (shareable && share(earlier, partition)) {
                break;
            }
        }
        return end;
    }

    private void startAt(long logStartOffset) {
        files.clear();
        first = logStartOffset;
        next = logStartOffset;
        witnesses = new Witnesses(List.of(), logStartOffset);
        overtaken |= logStartOffset > 0;
    }

    /** Returns whether it has shared a file. */
    private boolean share(StoredBackup earlier, Partition partition) throws Exception {
        if (partition.files().stream().noneMatch(file -> file.bytes() >= backup.minSharedBytes())) {
            return false;
        }
        // A witness that was deleted during the check proves nothing.
        startAt(logStartOffset());
        if (partition.first() > first) {
            return false;
        }
        for (RecordFile file : partition.filesFrom(first)) {
            if (file.bytes() < backup.minSharedBytes()
                    || !isIntact(earlier, file)
                    || !target.share(earlier.entry(), file)) {
                break;
            }
            files.add(file);
            next = file.end();
            witnesses = new Witnesses(partition.witnesses(), next);
            // Reading all files may take longer than a lease lasts, and only a checkpoint renews that.
            finishFile();
        }
        return !files.isEmpty();
    }

    /** Reads a file, because every later backup would inherit its damage. */
    private boolean isIntact(StoredBackup earlier, RecordFile file) throws Exception {
        try {
            file.read(earlier.files(topic, id.partition()), _ -> {});
            return true;
        } catch (NoSuchFileException _) {
            return false;
        } catch (CommandFailure | IOException unreadable) {
            listener.warn(this + ": does not share a file of " + earlier.location() + ": " + unreadable.getMessage());
            return false;
        }
    }

    private boolean allHold(List<Witness> all) throws Exception {
        for (Witness witness : all.reversed()) {
            if (!holds(witness)) {
                return false;
            }
        }
        return true;
    }

    /** Whether the log has the batch of a witness, or begins after it. */
    private boolean holds(Witness witness) throws Exception {
        for (long offset = Math.max(first, witness.from()); offset < witness.end(); ) {
            ByteBuffer read;
            try {
                read = Workers.await(copies.read(id, offset, WITNESS_READ_BYTES));
            } catch (RaftlogException e) {
                if (e.code() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                    throw e;
                }
                long logStartOffset = logStartOffset();
                if (logStartOffset <= offset) {
                    return false;
                }
                offset = logStartOffset;
                continue;
            }
            if (!read.hasRemaining()) {
                return false;
            }
            for (RecordBatch batch : RecordBatches.in(read)) {
                if (batch.count() > 0 || batch.nextOffset() >= witness.end()) {
                    return witness.is(batch);
                }
                offset = batch.nextOffset();
            }
        }
        return true;
    }

    /** Copies the records up to an end, and waits for the transactions that are open there. */
    Outcome copyTo(Copies.End end) throws Exception {
        if (reached >= 0) {
            requireSameHistory(end.offset() >= reached && logStartOffset() >= first && lastBatchHolds());
        }
        open = new ArrayList<>();
        end.openTransactions()
                .forEach((producerId, firstOffset) -> open.add(new OpenTransaction(producerId, firstOffset, 0)));
        long missingBefore = next - records;
        try {
            readTo(end.offset());
            finishFile();
        } finally {
            discardFile();
        }
        reached = end.offset();
        Outcome outcome =
                overtaken ? Outcome.OVERTAKEN : next - records > missingBefore ? Outcome.WITH_GAPS : Outcome.CONTIGUOUS;
        overtaken = false;
        return outcome;
    }

    private boolean lastBatchHolds() throws Exception {
        List<Witness> all = witnesses.list();
        return topic.compacted() || all.isEmpty() || holds(all.getLast());
    }

    private void requireSameHistory(boolean same) {
        if (!same) {
            throw CommandFailure.failed(
                    "no backup was made, because the log of " + this + " was rolled back or cut meanwhile",
                    "run the command again");
        }
    }

    private long logStartOffset() throws Exception {
        return Workers.await(copies.firstOffset(id));
    }

    private void readTo(long end) throws Exception {
        int emptyReads = 0;
        while (next < end) {
            ByteBuffer read = read();
            write(read, end);
            listener.onRead(read.remaining());
            emptyReads = read.hasRemaining() ? 0 : emptyReads + 1;
            if (emptyReads == EMPTY_READS_BEFORE_WARNING) {
                listener.warn(this + ": waiting for a transaction to end");
            }
        }
    }

    private ByteBuffer read() throws Exception {
        try {
            return Workers.await(copies.read(id, next));
        } catch (RaftlogException e) {
            if (e.code() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                throw e;
            }
            long logStartOffset = logStartOffset();
            requireSameHistory(logStartOffset > next);
            // With the files so far, the copy would have a hole that a later backup could inherit.
            discardFile();
            open.replaceAll(each -> new OpenTransaction(each.producerId(), each.firstOffset(), 0));
            startAt(logStartOffset);
            return ByteBuffer.allocate(0);
        }
    }

    private void write(ByteBuffer read, long end) throws Exception {
        for (RecordBatch batch : RecordBatches.in(read)) {
            if (!batch.crcMatches()) {
                throw CommandFailure.of(
                        ErrorCode.CORRUPT_BATCH, this + ": the leader sent " + batch + " with a wrong checksum");
            }
            if (batch.nextOffset() > next && batch.baseOffset() < end) {
                // An empty batch is not written to the backup. It only advances the offset.
                if (batch.count() > 0) {
                    append(batch);
                }
                next = batch.count() > 0 ? batch.nextOffset() : Math.min(end, batch.nextOffset());
            }
        }
    }

    private void append(RecordBatch batch) throws Exception {
        // A log that is rolled back or cut continues in another leader epoch.
        if (batch.leaderEpoch() != leaderEpoch) {
            requireSameHistory(lastBatchHolds());
            leaderEpoch = batch.leaderEpoch();
        }
        fileFor(batch).write(batch);
        witnesses.add(batch);
        records += batch.count();
        open.replaceAll(each -> each.includes(batch)
                ? new OpenTransaction(each.producerId(), each.firstOffset(), each.records() + batch.count())
                : each);
    }

    private RecordFileWriter fileFor(RecordBatch batch) throws IOException {
        if (writer != null && writer.bytes() + batch.sizeInBytes() > backup.maxFileBytes()) {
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
        progress.reached(new Partition(id.partition(), first, next, files, open, witnesses.list()));
    }

    private void discardFile() throws IOException {
        if (writer != null) {
            writer.discard();
            writer = null;
        }
    }

    @Override
    public String toString() {
        return topic.name() + "/" + id.partition();
    }
}
