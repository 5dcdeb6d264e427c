package io.raftlog.fuzz;

import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Repairs the checksums of mutated bytes in place, because a fuzzer cannot guess them. */
final class Checksums {
    static final int BATCH_LENGTH_AT = 8;
    /** The size of a batch's base offset and length fields, which the value of the length field excludes. */
    static final int BATCH_PREFIX_BYTES = 12;

    private static final int BATCH_MAGIC_AT = 16;
    static final int BATCH_CRC_AT = 17;
    private static final int MARK_SLOT_SPACING = 512;
    private static final int MARK_SLOT_BYTES = 56;
    private static final int VOTE_SLOT_BYTES = 4 << 10;
    /** The position of the length field in a {@code ChecksummedFile}. */
    private static final int FILE_LENGTH_AT = 6;

    private static final int FILE_OVERHEAD_BYTES = 14;

    private Checksums() {}

    /** Repairs everything that looks like a record batch, wherever it is in a request or a file. */
    static byte[] ofBatches(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        for (int at = 0; at + RecordBatch.HEADER_BYTES <= bytes.length; at++) {
            long size = BATCH_PREFIX_BYTES + (long) buffer.getInt(at + BATCH_LENGTH_AT);
            if (bytes[at + BATCH_MAGIC_AT] == 2 && size >= RecordBatch.HEADER_BYTES && at + size <= bytes.length) {
                buffer.putInt(at + BATCH_CRC_AT, crc(bytes, at + BATCH_CRC_AT + Integer.BYTES, at + (int) size));
                at += (int) size - 1;
            }
        }
        return bytes;
    }

    /** Repairs the checksums in a file of a data directory. Infers the format from its name and original content. */
    static void ofFile(String name, byte[] original, byte[] bytes) {
        if (name.endsWith(".log")) {
            ofBatches(bytes);
        } else if (name.equals("durable.mark")) {
            ofSlots(bytes, MARK_SLOT_SPACING, MARK_SLOT_BYTES);
        } else if (name.equals("vote")) {
            ofSlots(bytes, VOTE_SLOT_BYTES, VOTE_SLOT_BYTES);
        } else if (name.equals("halted")) {
            ofHaltNote(bytes);
        } else if (endsWithCrc(original) && bytes.length >= FILE_OVERHEAD_BYTES) {
            if (ByteBuffer.wrap(original).getInt(FILE_LENGTH_AT) == original.length - FILE_OVERHEAD_BYTES) {
                ByteBuffer.wrap(bytes).putInt(FILE_LENGTH_AT, bytes.length - FILE_OVERHEAD_BYTES);
            }
            seal(bytes, 0, bytes.length - Integer.BYTES);
        }
    }

    private static boolean endsWithCrc(byte[] bytes) {
        int end = bytes.length - Integer.BYTES;
        return bytes.length >= FILE_OVERHEAD_BYTES && ByteBuffer.wrap(bytes).getInt(end) == crc(bytes, 0, end);
    }

    private static void ofSlots(byte[] bytes, int spacing, int slotBytes) {
        for (int at = 0; at + slotBytes <= bytes.length; at += spacing) {
            seal(bytes, at, at + slotBytes - Integer.BYTES);
        }
    }

    private static void ofHaltNote(byte[] bytes) {
        String text = Inputs.text(bytes);
        int begin = text.indexOf("raftlog-halted");
        int end = text.indexOf("\ncrc32c: ", begin) + 1;
        if (begin >= 0 && end > 0) {
            byte[] line = Inputs.bytes("crc32c: %08x\n".formatted(crc(bytes, begin, end)));
            System.arraycopy(line, 0, bytes, end, Math.min(line.length, bytes.length - end));
        }
    }

    /** Writes the checksum of a range directly after it. */
    private static void seal(byte[] bytes, int begin, int end) {
        ByteBuffer.wrap(bytes).putInt(end, crc(bytes, begin, end));
    }

    private static int crc(byte[] bytes, int begin, int end) {
        var crc = new CRC32C();
        crc.update(bytes, begin, end - begin);
        return (int) crc.getValue();
    }
}
