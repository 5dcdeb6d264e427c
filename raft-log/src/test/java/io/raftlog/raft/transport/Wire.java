package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.PeerSecurity;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/** Speaks the Raft port's protocol over blocking sockets. It has its own codec, so that a change of the bytes fails the tests. */
final class Wire {
    static final String CLUSTER_ID = "test";
    static final PeerTls PLAIN = new PeerTls(CLUSTER_ID, PeerSecurity.NONE);

    private static final long PREAMBLE = 0x524C_5045_4552_0001L;
    private static final int TIMEOUT_MS = 60_000;

    private Wire() {}

    /** Listens on a free loopback port. Its connections buffer little, so that a sender soon has to wait. */
    static ServerSocket listen() throws IOException {
        var listener = new ServerSocket();
        listener.setReceiveBufferSize(64 << 10);
        listener.setSoTimeout(TIMEOUT_MS);
        listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return listener;
    }

    static InetSocketAddress addressOf(ServerSocket listener) {
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    /** Connects, and sends the preamble. */
    static Socket connect(InetSocketAddress address) throws IOException {
        var socket = new Socket();
        socket.setReceiveBufferSize(64 << 10);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.connect(address);
        socket.getOutputStream().write(preamble());
        return socket;
    }

    /** Accepts a connection, and reads its preamble. */
    static Socket accept(ServerSocket listener) throws IOException {
        Socket socket = listener.accept();
        socket.setSoTimeout(TIMEOUT_MS);
        assertThat(socket.getInputStream().readNBytes(Long.BYTES)).isEqualTo(preamble());
        return socket;
    }

    static byte[] preamble() {
        return ByteBuffer.allocate(Long.BYTES).putLong(PREAMBLE).array();
    }

    static Handshake handshakeOf(int nodeId) {
        return new Handshake(CLUSTER_ID, Optional.empty(), nodeId, 0, DirectoryEpoch.NONE);
    }

    /** The frame with which a caller claims to be the node. */
    static Frame identify(int nodeId) {
        return new Frame(FrameKind.IDENTIFY, 1, handshakeOf(nodeId).toPayload());
    }

    /** Reads the caller's handshake, and replies as the node. */
    static void answerHandshake(Socket socket, int nodeId) throws IOException {
        Frame call = read(socket);
        assertThat(call.kind()).isEqualTo(FrameKind.IDENTIFY);
        write(
                socket,
                new Frame(FrameKind.REPLY, call.call(), handshakeOf(nodeId).toPayload()));
    }

    static void write(Socket socket, Frame frame) throws IOException {
        socket.getOutputStream().write(bytesOf(frame));
    }

    static Frame read(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        byte[] payload = new byte[in.readInt() - Byte.BYTES - Long.BYTES];
        FrameKind kind = FrameKind.ofId(in.readByte());
        long call = in.readLong();
        in.readFully(payload);
        return frame(kind, call, payload);
    }

    static Frame frame(FrameKind kind, long call, byte[] payload) {
        return new Frame(kind, call, new Frame.Payload.Bytes(ByteString.copyFrom(payload)));
    }

    static byte[] bytesOf(Frame frame) {
        byte[] payload = new byte[frame.payload().size()];
        try {
            frame.payload().writeTo(CodedOutputStream.newInstance(payload));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        int length = Byte.BYTES + Long.BYTES + payload.length;
        return ByteBuffer.allocate(Integer.BYTES + length)
                .putInt(length)
                .put(frame.kind().id())
                .putLong(frame.call())
                .put(payload)
                .array();
    }
}
