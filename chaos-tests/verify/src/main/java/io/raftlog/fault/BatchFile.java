package io.raftlog.fault;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.zip.CRC32C;

/**
 * The bytes of a segment file. This class finds the bytes that are covered by checksums. Its parser is independent of
 * the node's code.
 *
 * <p>Confined to one thread.
 */
record BatchFile(ByteBuffer bytes) {
    private static final int LENGTH_OFFSET = 8;
    private static final int LOG_OVERHEAD = 12;
    private static final int CRC_OFFSET = 17;
    private static final int ATTRIBUTES_OFFSET = 21;

    static BatchFile read(FileChannel channel) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) channel.size());
        while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) >= 0) {
            // Keep reading until the buffer is full or the file ends.
        }
        return new BatchFile(bytes.flip());
    }

    /** Whether every complete batch has a correct checksum. A batch that is being written is ignored. */
    boolean isIntact() {
        for (int batch = 0; batch + ATTRIBUTES_OFFSET <= bytes.limit(); batch = endOf(batch)) {
            int end = endOf(batch);
            if (end < batch + ATTRIBUTES_OFFSET) {
                return false;
            }
            if (end > bytes.limit()) {
                return true;
            }
            CRC32C crc = new CRC32C();
            crc.update(bytes.duplicate().position(batch + ATTRIBUTES_OFFSET).limit(end));
            if ((int) crc.getValue() != bytes.getInt(batch + CRC_OFFSET)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the position of the first checksummed byte at or after {@code position}. */
    long coveredAt(long position) {
        for (int batch = 0;
                batch + ATTRIBUTES_OFFSET <= bytes.limit();
                batch = Math.max(endOf(batch), batch + ATTRIBUTES_OFFSET)) {
            if (position >= batch && position < batch + CRC_OFFSET) {
                return (long) batch + CRC_OFFSET;
            }
        }
        return position;
    }

    private int endOf(int batch) {
        return batch + LOG_OVERHEAD + bytes.getInt(batch + LENGTH_OFFSET);
    }
}
