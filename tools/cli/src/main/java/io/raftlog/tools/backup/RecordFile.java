package io.raftlog.tools.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.CommandFailure;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A file with record batches of one partition, in the format of Kafka's segments.
 *
 * <p>Immutable.
 *
 * @param first the base offset of the first batch, which is also the name of the file
 * @param end the offset after the last batch
 * @param newest the largest timestamp in the file
 * @param crc32c the checksum of the whole file
 * @param origin in a bucket, the name of the backup that has uploaded the file; empty in a folder
 */
public record RecordFile(
        long first,
        long end,
        long records,
        long bytes,
        long newest,
        long crc32c,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> origin) {
    /** The size of a batch's base offset and length fields, which are not counted in the batch's length. */
    private static final int LOG_OVERHEAD = Long.BYTES + Integer.BYTES;

    private static final int BUFFER_BYTES = 1 << 20;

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

    RecordFile withOrigin(String backup) {
        return new RecordFile(first, end, records, bytes, newest, crc32c, Optional.of(backup));
    }

    /** Passes each batch to the sink; see {@link Reader#read}. */
    void read(PartitionFiles files, Sink sink) throws Exception {
        try (Reader reader = new Reader(files)) {
            while (!reader.isAtEnd()) {
                for (RecordBatch batch : reader.read(BUFFER_BYTES)) {
                    sink.accept(batch);
                }
            }
        }
    }

    /** Reads the file from its beginning. It cannot be used after a failure. */
    final class Reader implements BatchReader {
        private final PartitionFiles files;
        private final String file;
        private final CRC32C crc = new CRC32C();
        private @Nullable DataInputStream stream;
        private long position;
        private long next = first;

        Reader(PartitionFiles files) {
            this.files = files;
            this.file = files.locationOf(RecordFile.this);
        }

        @Override
        public boolean isAtEnd() {
            return position >= bytes;
        }

        /** Returns the next batches, of about this size. The checksum of the whole file is verified with the last ones. */
        @Override
        public List<RecordBatch> read(int maxBytes) throws IOException {
            if (stream == null) {
                stream = new DataInputStream(new BufferedInputStream(files.open(RecordFile.this, position), 64 << 10));
            }
            List<RecordBatch> batches = new ArrayList<>();
            try {
                for (long limit = Math.min(bytes, position + maxBytes); position < limit; ) {
                    batches.add(readBatch(stream));
                }
                if (isAtEnd() && (stream.read() >= 0 || next != end || crc.getValue() != crc32c)) {
                    throw damaged(file, "its checksum does not match");
                }
                return batches;
            } catch (EOFException e) {
                throw damaged(file, "it is truncated");
            } catch (CorruptBatchException e) {
                throw damaged(file, String.valueOf(e.getMessage()));
            }
        }

        /** Releases the file or the connection. A later read opens it again, and continues. */
        @Override
        public void close() throws IOException {
            try (InputStream open = stream) {
                stream = null;
            }
        }

        private RecordBatch readBatch(DataInputStream in) throws IOException {
            ByteBuffer prefix = ByteBuffer.wrap(in.readNBytes(LOG_OVERHEAD));
            int length = prefix.remaining() < LOG_OVERHEAD ? -1 : prefix.getInt(Long.BYTES);
            if (length < 0 || length > RecordBatch.MAX_BYTES) {
                throw damaged(file, "no batch follows offset " + next);
            }
            ByteBuffer whole = ByteBuffer.allocate(LOG_OVERHEAD + length).put(prefix);
            in.readFully(whole.array(), LOG_OVERHEAD, length);
            RecordBatch batch = RecordBatch.of(whole.rewind());
            if (!batch.crcMatches() || batch.baseOffset() < next) {
                throw damaged(file, batch + " does not follow offset " + next + " or has a wrong checksum");
            }
            crc.update(whole.array());
            next = batch.nextOffset();
            position += batch.sizeInBytes();
            return batch;
        }
    }

    private static CommandFailure damaged(String file, String reason) {
        return CommandFailure.failed(
                file + " is damaged: " + reason,
                "use another backup",
                "other backups may share this file; the next one copies its records from the cluster again");
    }
}
