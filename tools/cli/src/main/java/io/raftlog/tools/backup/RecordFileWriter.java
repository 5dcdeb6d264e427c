package io.raftlog.tools.backup;

import io.raftlog.record.RecordBatch;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Writes a {@link RecordFile}.
 *
 * <p>Confined to one thread.
 */
final class RecordFileWriter implements AutoCloseable {
    private final long first;
    private final Storage.PartitionWriter target;
    private final FileChannel file;
    private final CRC32C crc = new CRC32C();
    private final OutputStream out;
    private long end;
    private long records;
    private long bytes;
    private long newest = RecordBatch.NO_TIMESTAMP;

    /**
     * Creates the file.
     *
     * @param first the base offset of the first batch that will be written
     */
    RecordFileWriter(Storage.PartitionWriter target, long first) throws IOException {
        this.first = first;
        this.end = first;
        this.target = target;
        this.file = target.create(first);
        this.out = new CheckedOutputStream(new BufferedOutputStream(Channels.newOutputStream(file), 1 << 20), crc);
    }

    long bytes() {
        return bytes;
    }

    void write(RecordBatch batch) throws IOException {
        byte[] copy = new byte[batch.sizeInBytes()];
        batch.buffer().get(copy);
        out.write(copy);
        end = batch.nextOffset();
        records += batch.count();
        bytes += copy.length;
        newest = Math.max(newest, batch.maxTimestamp());
    }

    /** Makes the file durable, and returns its description. */
    RecordFile finish() throws IOException {
        out.flush();
        return target.persist(
                new RecordFile(first, end, records, bytes, newest, crc.getValue(), Optional.empty()), file);
    }

    /** Closes and deletes an unfinished file, which may have filled the disk. */
    void discard() throws IOException {
        close();
        target.discard(first);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
