package io.raftlog.tools.backup;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchValidator;
import io.raftlog.tools.cli.output.CommandFailure;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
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
 * @param first offset of the first batch, from which the file has its name
 * @param end offset after the last batch
 * @param newest largest timestamp
 * @param crc32c of the whole file
 */
public record RecordFile(long first, long end, long records, long bytes, long newest, long crc32c) {
    private static final int BEFORE_LENGTH_COUNTS = Long.BYTES + Integer.BYTES;

    /** Takes the batches of a file one by one. */
    interface Sink {
        void accept(RecordBatch batch) throws Exception;
    }

    static String nameOf(long first) {
        return String.format(Locale.ROOT, "%020d.log", first);
    }

    String name() {
        return nameOf(first);
    }

    /** Passes on each batch after checking it. Fails in the end if the file is not the one that was written. */
    void read(Path folder, Sink sink) throws Exception {
        Path file = folder.resolve(name());
        CRC32C crc = new CRC32C();
        try (var in = new DataInputStream(
                new CheckedInputStream(new BufferedInputStream(Files.newInputStream(file), 1 << 20), crc))) {
            long next = first;
            long left = bytes;
            while (left > 0) {
                ByteBuffer prefix = ByteBuffer.wrap(in.readNBytes(BEFORE_LENGTH_COUNTS));
                int length = prefix.remaining() < BEFORE_LENGTH_COUNTS ? -1 : prefix.getInt(Long.BYTES);
                if (length < 0 || length > RecordBatch.MAX_BYTES) {
                    throw damaged(file, "no batch follows offset " + next);
                }
                ByteBuffer bytes =
                        ByteBuffer.allocate(BEFORE_LENGTH_COUNTS + length).put(prefix);
                in.readFully(bytes.array(), BEFORE_LENGTH_COUNTS, length);
                RecordBatch batch = RecordBatch.of(bytes.rewind());
                if (!batch.crcMatches() || batch.baseOffset() < next) {
                    throw damaged(file, batch + " does not follow offset " + next + " or has another checksum");
                }
                next = batch.nextOffset();
                left -= batch.sizeInBytes();
                sink.accept(batch);
            }
            if (in.read() >= 0 || next != end || crc.getValue() != crc32c) {
                throw damaged(file, "its checksum is another one");
            }
        } catch (EOFException e) {
            throw damaged(file, "it ends too early");
        } catch (CorruptBatchException e) {
            throw damaged(file, String.valueOf(e.getMessage()));
        }
    }

    /** Why no cluster takes a batch of this file although its checksum is right; empty if its records are valid. */
    Optional<String> invalid(Path folder, RecordBatch batch) {
        return RecordBatchValidator.validateCopy(batch.writtenBy(0, (short) 0, 0))
                .refusal()
                // A codec that cannot be loaded here says nothing about the batch.
                .filter(refusal -> refusal.code() != ErrorCode.UNSUPPORTED_BATCH)
                .map(refusal -> folder.resolve(name()) + ": the batch with offsets " + batch.baseOffset() + " to "
                        + batch.lastOffset() + " is invalid: " + refusal.message());
    }

    private static CommandFailure damaged(Path file, String why) {
        return CommandFailure.failed(file + " is damaged: " + why, "use another backup");
    }
}
