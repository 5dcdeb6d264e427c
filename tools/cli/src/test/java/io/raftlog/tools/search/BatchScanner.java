package io.raftlog.tools.search;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Finds uncompressed record batches with a right CRC anywhere in a byte array. It knows none of raftlog's file formats, and shares no
 * code with raftlog.
 */
final class BatchScanner {
    private static final int LENGTH = 8;
    private static final int EPOCH = 12;
    private static final int MAGIC = 16;
    private static final int CRC = 17;
    private static final int ATTRIBUTES = 21;
    private static final int LAST_OFFSET_DELTA = 23;
    private static final int PRODUCER_ID = 43;
    private static final int RECORDS = 61;
    private static final int CONTROL = 0x20;

    /** @param values by offset; empty for a transaction marker */
    record Batch(
            int position,
            int bytes,
            long nextOffset,
            int epoch,
            long producerId,
            boolean marker,
            Map<Long, ByteBuffer> values) {}

    private BatchScanner() {}

    static List<Batch> scan(byte[] content) {
        List<Batch> batches = new ArrayList<>();
        ByteBuffer all = ByteBuffer.wrap(content);
        int at = 0;
        while (at + RECORDS <= content.length) {
            int bytes = content[at + MAGIC] == 2 ? all.getInt(at + LENGTH) + LENGTH + Integer.BYTES : 0;
            if (bytes >= RECORDS && bytes <= content.length - at && hasRightCrc(all.slice(at, bytes))) {
                batches.add(parse(at, all.slice(at, bytes)));
                at += bytes;
            } else {
                at++;
            }
        }
        return batches;
    }

    private static boolean hasRightCrc(ByteBuffer batch) {
        var crc = new CRC32C();
        crc.update(batch.slice(ATTRIBUTES, batch.limit() - ATTRIBUTES));
        return (int) crc.getValue() == batch.getInt(CRC);
    }

    private static Batch parse(int position, ByteBuffer batch) {
        long baseOffset = batch.getLong(0);
        boolean marker = (batch.getShort(ATTRIBUTES) & CONTROL) != 0;
        Map<Long, ByteBuffer> values = new TreeMap<>();
        for (int next = RECORDS; !marker && next < batch.limit(); ) {
            int length = ByteUtils.readVarint(batch.position(next));
            next = batch.position() + length;
            batch.get(); // attributes
            ByteUtils.readVarlong(batch); // timestamp
            long offset = baseOffset + ByteUtils.readVarint(batch);
            int keyBytes = Math.max(0, ByteUtils.readVarint(batch));
            int valueBytes = ByteUtils.readVarint(batch.position(batch.position() + keyBytes));
            values.put(offset, batch.slice(batch.position(), valueBytes));
        }
        long nextOffset = baseOffset + batch.getInt(LAST_OFFSET_DELTA) + 1;
        return new Batch(
                position, batch.limit(), nextOffset, batch.getInt(EPOCH), batch.getLong(PRODUCER_ID), marker, values);
    }
}
