package io.raftlog.raft.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.DirectoryEpoch;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A connection to a Raft port that sends arbitrary payloads with the transport's own codec. */
public final class RawPeer implements Closeable {
    /** The node's reply to a frame. If the call failed, the payload is the reason. */
    public record Reply(boolean failed, ByteString payload) {}

    private static final byte[] PREAMBLE = "RLPEER\0\1".getBytes(StandardCharsets.US_ASCII);

    private final Socket socket;
    private final FrameDecoder decoder = new FrameDecoder();
    private final ByteBuf unread = Unpooled.buffer();

    public RawPeer(NodeAddress address) throws IOException {
        this.socket = new Socket(address.host(), address.port());
        socket.setTcpNoDelay(true);
    }

    /** Returns the names of all kinds of frames. */
    public static List<String> kinds() {
        return Arrays.stream(FrameKind.values()).map(FrameKind::name).toList();
    }

    /** Sends the preamble, and claims to be a node of the cluster. */
    public void identify(String clusterId, int nodeId, Duration timeout) throws IOException {
        socket.getOutputStream().write(PREAMBLE);
        call(
                FrameKind.IDENTIFY,
                new Handshake(clusterId, Optional.empty(), nodeId, 0, DirectoryEpoch.NONE).toPayload(),
                timeout);
    }

    /** Sends a frame and waits for the next one, which may report a failure. */
    public Reply call(String kind, byte[] payload, Duration timeout) throws IOException {
        return call(FrameKind.valueOf(kind), new Frame.Payload.Bytes(ByteString.copyFrom(payload)), timeout);
    }

    private Reply call(FrameKind kind, Frame.Payload payload, Duration timeout) throws IOException {
        socket.setSoTimeout(Math.toIntExact(timeout.toMillis()));
        ByteBuf frame = new Frame(kind, 1, payload).encode(UnpooledByteBufAllocator.DEFAULT);
        try {
            socket.getOutputStream().write(ByteBufUtil.getBytes(frame));
        } finally {
            frame.release();
        }
        Frame reply;
        while ((reply = decoder.next(unread, FrameDecoder.Memory.UNLIMITED)) == null) {
            if (unread.discardReadBytes().writeBytes(socket.getInputStream(), 8 << 10) < 0) {
                throw new EOFException("the node has closed the connection");
            }
        }
        return new Reply(reply.kind() == FrameKind.FAILED, reply.bytes());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
