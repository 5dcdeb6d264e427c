package io.raftlog.raft.transport;

import io.raftlog.model.NodeAddress;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.PeerSecurity;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A connection to a Raft port that sends arbitrary payloads with the transport's own classes. */
public final class RawPeer implements Closeable {
    /** The node's reply to a frame. If the call failed, the payload is the reason. */
    public record Reply(boolean failed, ByteString payload) {}

    private final FrameSocket socket;

    public RawPeer(NodeAddress address) throws IOException {
        this.socket = new PeerTls("", PeerSecurity.NONE).connect(new InetSocketAddress(address.host(), address.port()));
    }

    /** Returns the names of all kinds of frames. */
    public static List<String> kinds() {
        return Arrays.stream(FrameKind.values()).map(FrameKind::name).toList();
    }

    /** Claims to be a node of the cluster. */
    public void identify(String clusterId, int nodeId, Duration timeout) throws IOException {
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
        socket.setReadTimeout(timeout);
        socket.write(new Frame(kind, 1, payload));
        Frame reply = socket.read();
        return new Reply(reply.kind() == FrameKind.FAILED, reply.bytes());
    }

    @Override
    public void close() {
        socket.close();
    }
}
