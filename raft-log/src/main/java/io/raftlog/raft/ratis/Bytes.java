package io.raftlog.raft.ratis;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Converts between {@code ByteBuffer} and Ratis' byte strings without copying. */
public final class Bytes {
    private Bytes() {}

    /** Wraps the buffer's remaining bytes without copying. The caller must not modify them afterwards. */
    public static ByteString share(ByteBuffer buffer) {
        return buffer.hasRemaining() ? UnsafeByteOperations.unsafeWrap(buffer.slice()) : ByteString.EMPTY;
    }

    public static ByteString share(List<ByteBuffer> buffers) {
        ByteString all = ByteString.EMPTY;
        for (ByteBuffer buffer : buffers) {
            all = all.concat(share(buffer));
        }
        return all;
    }

    public static List<ByteBuffer> buffers(ByteString bytes) {
        return bytes.asReadOnlyByteBufferList();
    }

    public static ByteBuffer buffer(ByteString bytes) {
        return bytes.asReadOnlyByteBuffer();
    }
}
