package io.raftlog.tools.backup;

import io.raftlog.common.OwnerOnly;
import io.raftlog.record.RecordBatch;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Writes a {@link RecordFile}.
 *
 * <p>Confined to one thread.
 */
final class RecordFileWriter implements AutoCloseable {
    private final long first;
    private final Path path;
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
    RecordFileWriter(Path folder, long first) throws IOException {
        this.first = first;
        this.end = first;
        this.path = folder.resolve(RecordFile.nameOf(first));
        // Fail if the file exists. An existing file would be a hard link to a file of an earlier backup, so writing to
        // it would damage that backup.
        this.file = OwnerOnly.open(path, StandardOpenOption.CREATE_NEW);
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

    /** Flushes and syncs the file, and returns its description. */
    RecordFile finish() throws IOException {
        out.flush();
        file.force(true);
        return new RecordFile(first, end, records, bytes, newest, crc.getValue());
    }

    /** Closes and deletes an unfinished file, which may have filled the disk. */
    void discard() throws IOException {
        close();
        Files.delete(path);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
