package io.raftlog.raft.transport;

import io.netty.buffer.Unpooled;
import java.io.IOException;

/**
 * The magic number and protocol version that begin every connection. Other protocols and versions are rejected before
 * any frame is parsed.
 */
final class Preamble {
    /** {@code RLPEER}, and two bytes for the version. */
    private static final long MAGIC = 0x524C_5045_4552_0000L;

    private static final int VERSION = 1;

    private Preamble() {}

    static void write(FrameSocket socket) throws IOException {
        socket.write(Unpooled.copyLong(MAGIC | VERSION));
    }

    static void check(FrameSocket socket) throws IOException {
        long found = socket.read(unread -> unread.readableBytes() < Long.BYTES ? null : unread.readLong());
        if ((found & ~0xFFFFL) != MAGIC) {
            throw new IOException("not a raftlog node: unexpected preamble %016x".formatted(found));
        }
        if ((found & 0xFFFF) != VERSION) {
            throw new IOException("unsupported peer protocol version %d; this node uses version %d"
                    .formatted(found & 0xFFFF, VERSION));
        }
    }
}
