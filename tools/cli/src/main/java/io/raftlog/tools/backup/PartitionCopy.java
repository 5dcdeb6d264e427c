package io.raftlog.tools.backup;

import io.raftlog.client.admin.Copies;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.cli.output.CommandFailure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies the records of one partition into files, at least up to its end when this begins.
 *
 * <p>Confined to one thread.
 */
final class PartitionCopy {
    /** Finds files of an earlier backup that need not be copied again. */
    interface Linking {
        /** @param first the first offset that is still wanted */
        List<RecordFile> from(long first) throws IOException;
    }

    /** Is told which files are finished. */
    interface Progress {
        void reached(Partition partition) throws IOException;
    }

    private static final long FILE_BYTES = 1 << 30;

    /** An unanswered read takes half a second. */
    private static final int MANY_UNANSWERED = 10;

    /** How often the copy of a compacted partition goes on to a new end. Producers may be faster than it. */
    private static final int MOST_EXTENSIONS = 8;

    private final Copies copies;
    private final PartitionId id;
    private final String name;
    private final Path folder;
    private final Backup.Listener listener;
    private final Progress progress;
    private final List<RecordFile> files = new ArrayList<>();
    private @Nullable RecordFileWriter open;
    private long first;
    private long next;
    private long records;

    /** @param name for people */
    PartitionCopy(
            Copies copies, PartitionId id, String name, Path folder, Backup.Listener listener, Progress progress) {
        this.copies = copies;
        this.id = id;
        this.name = name;
        this.folder = folder;
        this.listener = listener;
        this.progress = progress;
    }

    void run(boolean compacted, Linking earlier) throws Exception {
        Files.createDirectories(folder);
        first = Workers.answer(copies.firstOffset(id));
        long end = Workers.answer(copies.endOffset(id));
        files.addAll(earlier.from(first));
        next = files.isEmpty() ? first : files.get(files.size() - 1).end();
        try {
            boolean overtaken = copyTo(end) && compacted;
            for (int i = 0; overtaken && i < MOST_EXTENSIONS; i++) {
                overtaken = copyTo(Workers.answer(copies.endOffset(id)));
            }
            if (overtaken) {
                listener.say(name + " is compacted, and written faster than it is copied: the backup may lack keys that"
                        + " were written meanwhile; raise --max-rate");
            }
            finishFile();
        } finally {
            if (open != null) {
                open.discard();
            }
        }
    }

    /**
     * @return whether compaction may have overtaken the copy. It then has removed a record that was not read yet, for one of
     *     the same key beyond this end. That leaves a gap, and takes longer than one read
     */
    private boolean copyTo(long end) throws Exception {
        long missingBefore = next - records;
        int reads = 0;
        int unanswered = 0;
        while (next < end) {
            ByteBuffer read = read();
            reads += read.hasRemaining() ? 1 : 0;
            write(read);
            listener.copied(read.remaining());
            unanswered = read.hasRemaining() ? 0 : unanswered + 1;
            if (unanswered == MANY_UNANSWERED) {
                listener.say(name + ": waiting for a transaction to end");
            }
        }
        return reads > 1 && next - records > missingBefore;
    }

    private ByteBuffer read() throws Exception {
        try {
            return Workers.answer(copies.read(id, next));
        } catch (RaftlogException e) {
            long now = e.code() == ErrorCode.OFFSET_OUT_OF_RANGE ? Workers.answer(copies.firstOffset(id)) : 0;
            if (now <= next) {
                throw e;
            }
            // Deleted by retention meanwhile.
            next = now;
            return ByteBuffer.allocate(0);
        }
    }

    private void write(ByteBuffer read) throws IOException {
        for (RecordBatch batch : RecordBatches.in(read)) {
            if (!batch.crcMatches()) {
                throw CommandFailure.of(
                        ErrorCode.CORRUPT_BATCH, name + ": the leader sent " + batch + " with a wrong checksum");
            }
            if (batch.nextOffset() > next) {
                // A batch without records only says that none are missing.
                if (batch.count() > 0) {
                    fileFor(batch).write(batch);
                    records += batch.count();
                }
                next = batch.nextOffset();
            }
        }
    }

    private RecordFileWriter fileFor(RecordBatch batch) throws IOException {
        if (open != null && open.bytes() + batch.sizeInBytes() > FILE_BYTES) {
            finishFile();
        }
        RecordFileWriter file = open == null ? new RecordFileWriter(folder, batch.baseOffset()) : open;
        open = file;
        return file;
    }

    private void finishFile() throws IOException {
        if (open != null) {
            files.add(open.finish());
            open.close();
            open = null;
        }
        progress.reached(new Partition(id.partition(), first, next, files));
    }
}
