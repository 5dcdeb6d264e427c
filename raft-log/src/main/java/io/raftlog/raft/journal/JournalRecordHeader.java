package io.raftlog.raft.journal;

import io.raftlog.log.disk.SmallFile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The header of a journal record. A record is one append to one Raft log:
 *
 * <pre>
 *   magic 4 | log id 8 | sequence 8 | entry bytes 4 | entry CRC 4 | data bytes 4 | data CRC 4 | CRC of all before 4
 *   | LogEntryProto without data | data
 * </pre>
 *
 * <p>Each part has its own CRC-32C. So damage costs only the records that it hits, and damaged data costs nothing if
 * the state machine's files have it too.
 *
 * @param sequence counts the records of one log, without gaps
 * @param dataBytes 0 if the entry has no data, or if its data was forced in the state machine's files
 */
record JournalRecordHeader(long logId, long sequence, int entryBytes, int entryCrc, int dataBytes, int dataCrc) {
    static final int BYTES = 40;

    /** The ASCII bytes {@code RLJ1}. */
    private static final int MAGIC = 0x524C4A31;

    private static final int CRC_AT = BYTES - Integer.BYTES;

    /** Returns the buffers of a whole record. */
    static List<ByteBuffer> encode(long logId, long sequence, byte[] entry, ByteString data) {
        ByteBuffer header = ByteBuffer.allocate(BYTES)
                .putInt(MAGIC)
                .putLong(logId)
                .putLong(sequence)
                .putInt(entry.length)
                .putInt(crcOf(List.of(ByteBuffer.wrap(entry))))
                .putInt(data.size())
                .putInt(crcOf(data.asReadOnlyByteBufferList()));
        var buffers = new ArrayList<ByteBuffer>();
        buffers.add(header.putInt(SmallFile.crcOf(header, CRC_AT)).flip());
        buffers.add(ByteBuffer.wrap(entry));
        buffers.addAll(data.asReadOnlyByteBufferList());
        return buffers;
    }

    /** Returns the header at an absolute position, from which {@link #BYTES} must remain; null if there is none. */
    static @Nullable JournalRecordHeader decode(ByteBuffer bytes, int at) {
        if (bytes.getInt(at) != MAGIC) {
            return null;
        }
        ByteBuffer in = bytes.slice(at, BYTES).position(Integer.BYTES);
        var header =
                new JournalRecordHeader(in.getLong(), in.getLong(), in.getInt(), in.getInt(), in.getInt(), in.getInt());
        boolean valid = in.getInt() == SmallFile.crcOf(in, CRC_AT)
                && Integer.compareUnsigned(header.entryBytes, Journal.MAX_ENTRY_BYTES) <= 0
                && Integer.compareUnsigned(header.dataBytes, Journal.MAX_DATA_BYTES) <= 0;
        return valid ? header : null;
    }

    /** Consumes the buffers, and returns their CRC-32C. */
    static int crcOf(List<ByteBuffer> buffers) {
        var crc = new CRC32C();
        buffers.forEach(crc::update);
        return (int) crc.getValue();
    }

    int recordBytes() {
        return BYTES + entryBytes + dataBytes;
    }
}
