package io.raftlog.fault.hostile;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/** Builds byte arrays. */
public final class Bytes {
    private Bytes() {}

    public static byte[] concat(byte[]... parts) {
        var all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    /** Encodes a number in big-endian order. */
    public static byte[] int32(int value) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
    }
}
