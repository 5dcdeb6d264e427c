package io.raftlog.verify;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A self-validating record value. It contains a unique number, a copy of the record's key, padding and a checksum, so
 * that a reader can detect corruption, truncation, or a value under the wrong key.
 *
 * <pre>
 * crc32c 4 | length 4 | value 8 | key length 2 | key | padding, generated from the value
 * </pre>
 *
 * <p>Immutable.
 *
 * @param value a number that is unique within a run, built as {@code lane << 40 | counter}, where the lane is the
 *     number of the producer
 */
public record CheckedValue(long value, String key, int padding) {
    private static final int CRC_BYTES = 4;
    private static final int FIXED_BYTES = CRC_BYTES + 4 + 8 + 2;
    private static final int LANE_SHIFT = 40;

    public CheckedValue {
        if (padding < 0) {
            throw new IllegalArgumentException("padding " + padding + " is negative");
        }
    }

    /** Combines a producer's number ({@code lane}) and its counter into a value that is unique within the run. */
    public static long value(int lane, long counter) {
        if (counter < 0 || counter >= 1L << LANE_SHIFT) {
            throw new IllegalArgumentException("counter " + counter + " does not fit");
        }
        return (long) lane << LANE_SHIFT | counter;
    }

    boolean hasKey(byte[] bytes) {
        return Arrays.equals(bytes, keyBytes());
    }

    public byte[] keyBytes() {
        return key.getBytes(StandardCharsets.UTF_8);
    }

    public byte[] encode() {
        byte[] keyBytes = keyBytes();
        byte[] bytes = new byte[FIXED_BYTES + keyBytes.length + padding];
        ByteBuffer out = ByteBuffer.wrap(bytes);
        out.position(CRC_BYTES);
        out.putInt(bytes.length)
                .putLong(value)
                .putShort((short) keyBytes.length)
                .put(keyBytes);
        for (int i = 0; out.hasRemaining(); i++) {
            out.put((byte) (value * 31 + i));
        }
        out.putInt(0, checksum(bytes));
        return bytes;
    }

    /** Decodes a record value. Returns empty if the bytes are not valid output of {@link #encode}. */
    static Optional<CheckedValue> decode(byte[] bytes) {
        if (bytes.length < FIXED_BYTES) {
            return Optional.empty();
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int crc = in.getInt();
        int length = in.getInt();
        long value = in.getLong();
        int keyBytes = in.getShort() & 0xFFFF;
        if (crc != checksum(bytes) || length != bytes.length || keyBytes > in.remaining()) {
            return Optional.empty();
        }
        String key = new String(bytes, in.position(), keyBytes, StandardCharsets.UTF_8);
        return Optional.of(new CheckedValue(value, key, in.remaining() - keyBytes));
    }

    private static int checksum(byte[] bytes) {
        var crc = new CRC32C();
        crc.update(bytes, CRC_BYTES, bytes.length - CRC_BYTES);
        return (int) crc.getValue();
    }
}
