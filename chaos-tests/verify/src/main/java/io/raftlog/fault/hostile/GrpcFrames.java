package io.raftlog.fault.hostile;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.MethodDescriptor;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Encodes input for the gRPC port that a gRPC client would not send. The frames are those of HTTP/2 (RFC 9113). */
public final class GrpcFrames {
    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int PING = 6;

    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;
    private static final int MAX_FRAME_BYTES = 16 << 10;

    private GrpcFrames() {}

    /** Returns the bytes that begin a connection. */
    public static byte[] preface() {
        return Bytes.concat("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII), frame(SETTINGS, 0, 0, new byte[0]));
    }

    /**
     * Returns the frames of a call with one message. The call stays open if the message is shorter than announced.
     *
     * @param length the announced length of the message
     */
    public static byte[] call(int stream, MethodDescriptor<?, ?> method, int length, byte[] message) {
        var frames = new ByteArrayOutputStream();
        frames.writeBytes(headers(stream, method));
        byte[] data = ByteBuffer.allocate(1 + Integer.BYTES + message.length)
                .put((byte) 0)
                .putInt(length)
                .put(message)
                .array();
        for (int at = 0; at < data.length; at += MAX_FRAME_BYTES) {
            int end = Math.min(data.length, at + MAX_FRAME_BYTES);
            boolean last = end == data.length && length == message.length;
            frames.writeBytes(frame(DATA, last ? END_STREAM : 0, stream, Arrays.copyOfRange(data, at, end)));
        }
        return frames.toByteArray();
    }

    /** Returns the frame that starts a call. Its fields are HPACK literals without indexing. */
    static byte[] headers(int stream, MethodDescriptor<?, ?> method) {
        byte[] block = Bytes.concat(
                literal(":method", "POST"),
                literal(":scheme", "http"),
                literal(":path", "/" + method.getFullMethodName()),
                literal(":authority", "h"),
                literal("content-type", "application/grpc"),
                literal("te", "trailers"));
        return frame(HEADERS, END_HEADERS, stream, block);
    }

    private static byte[] literal(String name, String value) {
        return ("\0" + (char) name.length() + name + (char) value.length() + value).getBytes(US_ASCII);
    }

    static byte[] frame(int type, int flags, int stream, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt(payload.length << Byte.SIZE | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload)
                .array();
    }
}
