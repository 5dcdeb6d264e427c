package io.raftlog.tools.backup;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchValidator;
import io.raftlog.tools.admin.output.CommandFailure;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * A file with record batches of one partition, in the format of Kafka's segments.
 *
 * <p>Immutable.
 *
 * @param first the base offset of the first batch, which is also the name of the file
 * @param end the offset after the last batch
 * @param newest the largest timestamp in the file
 * @param crc32c the checksum of the whole file
 */
public record RecordFile(long first, long end, long records, long bytes, long newest, long crc32c) {
    /** The size of a batch's base offset and length fields, which are not counted in the batch's length. */
    private static final int LOG_OVERHEAD = Long.BYTES + Integer.BYTES;

    /** Receives the batches of a file in order. */
    interface Sink {
        void accept(RecordBatch batch) throws Exception;
    }

    static String nameOf(long first) {
        return String.format(Locale.ROOT, "%020d.log", first);
    }

    String name() {
        return nameOf(first);
    }

    /** Returns whether the last bytes of the file are exactly this batch. */
    boolean endsWith(Path folder, RecordBatch batch) throws IOException {
        try (InputStream in = Files.newInputStream(BackupFolder.child(folder, name()))) {
            long position = bytes - batch.sizeInBytes();
            return position >= 0
                    && in.skip(position) == position
                    && ByteBuffer.wrap(in.readNBytes(batch.sizeInBytes())).equals(batch.buffer());
        }
    }

    /** Validates each batch and passes it to the sink. The checksum of the whole file is verified last. */
    void read(Path folder, Sink sink) throws Exception {
        Path file = BackupFolder.child(folder, name());
        CRC32C crc = new CRC32C();
        try (var in = new DataInputStream(
                new CheckedInputStream(new BufferedInputStream(Files.newInputStream(file), 1 << 20), crc))) {
            long next = first;
            long remaining = bytes;
            while (remaining > 0) {
                ByteBuffer prefix = ByteBuffer.wrap(in.readNBytes(LOG_OVERHEAD));
                int length = prefix.remaining() < LOG_OVERHEAD ? -1 : prefix.getInt(Long.BYTES);
                if (length < 0 || length > RecordBatch.MAX_BYTES) {
                    throw damaged(file, "no batch follows offset " + next);
                }
                ByteBuffer bytes = ByteBuffer.allocate(LOG_OVERHEAD + length).put(prefix);
                in.readFully(bytes.array(), LOG_OVERHEAD, length);
                RecordBatch batch = RecordBatch.of(bytes.rewind());
                if (!batch.crcMatches() || batch.baseOffset() < next) {
                    throw damaged(file, batch + " does not follow offset " + next + " or has a wrong checksum");
                }
                next = batch.nextOffset();
                remaining -= batch.sizeInBytes();
                sink.accept(batch);
            }
            if (in.read() >= 0 || next != end || crc.getValue() != crc32c) {
                throw damaged(file, "its checksum does not match");
            }
        } catch (EOFException e) {
            throw damaged(file, "it is truncated");
        } catch (CorruptBatchException e) {
            throw damaged(file, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Validates the records of a batch whose checksum is correct. Returns why a cluster would refuse the batch, or
     * empty if it is valid.
     */
    Optional<String> invalid(Path folder, RecordBatch batch) {
        return RecordBatchValidator.validateCopy(batch.writtenBy(0, (short) 0, 0))
                .refusal()
                // Ignore UNSUPPORTED_BATCH: a batch is not invalid just because this process cannot load its codec.
                .filter(refusal -> refusal.code() != ErrorCode.UNSUPPORTED_BATCH)
                .map(refusal -> folder.resolve(name()) + ": the batch with offsets " + batch.baseOffset() + " to "
                        + batch.lastOffset() + " is invalid: " + refusal.message());
    }

    private static CommandFailure damaged(Path file, String reason) {
        return CommandFailure.failed(file + " is damaged: " + reason, "use another backup");
    }
}
