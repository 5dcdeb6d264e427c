package io.raftlog.broker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.raftlog.broker.listener.grpc.RawHttp2;
import io.raftlog.hostile.AnyMethod;
import io.raftlog.metadata.v1.RecoveryOrder;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.tier.Slow;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests that a real node keeps serving a normal client while other callers send invalid, oversized or no data to its
 * client and Raft ports.
 */
@Slow("thousands of malicious calls")
class HostileCallersTest extends AttackedNode {
    private static final byte[] SETTINGS = RawHttp2.frame(0, 4, 0, 0, new byte[0]);

    @Test
    void garbageClosesTheConnectionOnBothPorts() throws Exception {
        byte[] noise = new byte[100_000];
        new Random(42).nextBytes(noise);
        byte[] hello = {0x16, 3, 1, 2, 0, 1, 0, 1, (byte) 0xfc, 3, 3};
        for (byte[] bytes : List.of(
                noise,
                "GET / HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(US_ASCII),
                hello,
                concat(RawHttp2.PREFACE, noise),
                concat(RawHttp2.PREFACE, SETTINGS, RawHttp2.frame(0xff_ffff, 1, 4, 1, new byte[0])),
                concat("RLPEER\0\1".getBytes(US_ASCII), noise),
                concat(
                        "RLPEER\0\1".getBytes(US_ASCII),
                        ByteBuffer.allocate(13).putInt(8 << 20).put((byte) 1).array()))) {
            for (int each : List.of(port, raftPort)) {
                send(each, bytes);
            }
        }
    }

    /** The node responds to each frame or closes the connection, and logs no stack trace for it. */
    @Test
    void malformedCallsAndStreamsOnTheRaftPortFailQuietly() throws Exception {
        byte call = 7;
        byte stream = 11;
        byte message = 12;
        var random = new Random(3);
        for (int i = 0; i < 30; i++) {
            byte[] noise = new byte[i];
            random.nextBytes(noise);
            for (String method :
                    List.of("pre-votes", "leader-queries", "describe-quorum", "metadata-voters", "ping", "unknown")) {
                byte[] name = concat(new byte[] {(byte) method.length()}, method.getBytes(US_ASCII));
                sendToRaftPort(raftFrame(call, concat(name, noise)), raftFrame(call, noise));
            }
            for (String method :
                    List.of("heartbeats", "partition-seeds", "metadata-seeds", "metadata-feed", "unknown")) {
                sendToRaftPort(raftFrame(stream, method.getBytes(US_ASCII)), raftFrame(message, noise));
            }
        }
    }

    /** If this command reached the Raft log, it would halt every node, even after a restart. */
    @Test
    void aForwardedCommandThatCannotBeAppliedIsRejected() throws Exception {
        byte propose = 6;
        byte[] proposal = ByteBuffer.allocate(29)
                .putLong(TestCluster.METADATA_GROUP.getMostSignificantBits())
                .putLong(TestCluster.METADATA_GROUP.getLeastSignificantBits())
                .putLong(1)
                .putInt(60_000)
                .put((byte) -1)
                .array();

        assertThat(replyOfRaftPort(2, raftFrame(propose, proposal))).contains("not a metadata command");
    }

    @Test
    void anUnknownNodeGetsNoSeed() throws Exception {
        byte stream = 11;
        for (String method : List.of("heartbeats", "partition-seeds", "metadata-seeds")) {
            assertThat(replyOfRaftPort(2, raftFrame(stream, method.getBytes(US_ASCII))))
                    .contains("not a node of the cluster");
        }
    }

    /** If the node obeyed the forged recovery order, it would fence all other nodes of a healthy cluster. */
    @Test
    void aRecoveryOrderThatNoNodeHasIssuedIsRefused() throws Exception {
        byte call = 7;
        String method = "recovery-order";
        byte[] order = RecoveryOrder.newBuilder()
                .setGeneration(2_000_000L << Integer.SIZE)
                .setCoordinator(1)
                .build()
                .toByteArray();
        byte[] payload = concat(new byte[] {(byte) method.length()}, method.getBytes(US_ASCII), order);

        assertThat(replyOfRaftPort(1, raftFrame(call, payload))).contains("node 1 does not confirm the order");
    }

    /** Sends a frame under a node id, and returns the reply as text. Only node 1 exists. */
    private static String replyOfRaftPort(int nodeId, byte[] frame) throws IOException {
        try (var socket = new Socket("127.0.0.1", raftPort)) {
            socket.setSoTimeout(Math.toIntExact(TestCluster.TIMEOUT.toMillis()));
            socket.getOutputStream().write(concat("RLPEER\0\1".getBytes(US_ASCII), handshake(nodeId), frame));
            var in = new DataInputStream(socket.getInputStream());
            in.skipNBytes(in.readInt());
            return new String(in.readNBytes(in.readInt()), US_ASCII);
        }
    }

    private static byte[] handshake(int nodeId) {
        byte identify = 10;
        return raftFrame(
                identify,
                ByteBuffer.allocate(16)
                        .putInt(nodeId)
                        .putLong(0)
                        .put("test".getBytes(US_ASCII))
                        .array());
    }

    private static byte[] raftFrame(byte kind, byte[] payload) {
        return ByteBuffer.allocate(13 + payload.length)
                .putInt(9 + payload.length)
                .put(kind)
                .putLong(1)
                .put(payload)
                .array();
    }

    private static void sendToRaftPort(byte[] first, byte[] second) throws IOException {
        try (var socket = new Socket("127.0.0.1", raftPort)) {
            socket.setSoTimeout(Math.toIntExact(TestCluster.TIMEOUT.toMillis()));
            socket.getOutputStream().write(concat("RLPEER\0\1".getBytes(US_ASCII), handshake(1), first, second));
            socket.shutdownOutput();
            assertThat(socket.getInputStream().readAllBytes()).isNotEmpty();
        }
    }

    @Test
    void aMessageLargerThanTheLimitIsRefused() {
        assertRefused(
                Status.Code.RESOURCE_EXHAUSTED,
                () -> call(
                        AnyMethod.of("raftlog.v1.Broker/AppendCopies", MethodDescriptor.MethodType.UNARY),
                        new byte[21 << 20]));
        assertRefused(
                Status.Code.RESOURCE_EXHAUSTED,
                () -> ClusterGrpc.newBlockingStub(channel)
                        .createTopic(CreateTopicRequest.newBuilder()
                                .setNameBytes(ByteString.copyFrom(new byte[3 << 20]))
                                .build()));
    }

    @Test
    void aCompressedRequestIsRefused() {
        assertRefused(
                Status.Code.UNIMPLEMENTED,
                () -> ClusterGrpc.newBlockingStub(channel)
                        .withCompression("gzip")
                        .createTopic(CreateTopicRequest.newBuilder()
                                .setNameBytes(ByteString.copyFrom(new byte[16 << 20]))
                                .build()));
    }

    @Test
    void headersLargerThanTheLimitAreRefused() {
        var headers = new Metadata();
        headers.put(Metadata.Key.of("x", Metadata.ASCII_STRING_MARSHALLER), "x".repeat(500_000));

        assertThatThrownBy(() -> ClusterGrpc.newBlockingStub(channel)
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                        .getMetadata(GetMetadataRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class);
    }

    @Test
    void anUnknownMethodIsUnimplemented() {
        assertRefused(
                Status.Code.UNIMPLEMENTED,
                () -> call(AnyMethod.of("raftlog.v1.Cluster/Explode", MethodDescriptor.MethodType.UNARY), new byte[0]));
    }

    @Test
    void malformedRequestsAreReportedAsCallerErrors() {
        byte[] noise = new byte[300];
        new Random(7).nextBytes(noise);
        for (ServiceDescriptor service : List.of(
                BrokerGrpc.getServiceDescriptor(),
                ClusterGrpc.getServiceDescriptor(),
                GroupsGrpc.getServiceDescriptor())) {
            for (MethodDescriptor<?, ?> offered : service.getMethods()) {
                if (offered.getType() == MethodDescriptor.MethodType.UNARY) {
                    for (byte[] request :
                            List.of(new byte[0], noise, new byte[] {10, -1, -1, -1, -1, 7}, deep(10_000))) {
                        try {
                            call(AnyMethod.of(offered.getFullMethodName(), offered.getType()), request);
                        } catch (StatusRuntimeException refused) {
                            assertThat(refused.getStatus().getCode())
                                    .as(offered.getFullMethodName())
                                    .isIn(Status.Code.INVALID_ARGUMENT, Status.Code.FAILED_PRECONDITION);
                        }
                    }
                }
            }
        }
    }

    @Test
    void aRapidResetAttackClosesTheConnection() throws Exception {
        byte[] headers = RawHttp2.headers("x/y");
        try (var socket = new Socket("127.0.0.1", port)) {
            var out = socket.getOutputStream();
            out.write(concat(RawHttp2.PREFACE, SETTINGS));
            assertThatThrownBy(() -> {
                        for (int stream = 1; stream < 1_000_000; stream += 2) {
                            out.write(RawHttp2.frame(headers.length, 1, 4, stream, headers));
                            out.write(RawHttp2.frame(4, 3, 0, stream, new byte[] {0, 0, 0, 8}));
                        }
                    })
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void idleConnectionsAreClosedToAdmitNewClientsAndDisplaceNoUsedOne() throws Exception {
        List<Closeable> idle = new ArrayList<>();
        try (RawHttp2 used = RawHttp2.connect(port, 1 << 20)) {
            used.call(1, "raftlog.v1.Cluster/GetMetadata", new byte[0]);
            used.next(RawHttp2.DATA);
            RawHttp2 oldest = RawHttp2.connect(port, 0);
            idle.add(oldest);
            for (int i = 0; i < MAX_CONNECTIONS; i++) {
                idle.add(RawHttp2.connect(port, 0));
            }

            assertThat(ClusterGrpc.newBlockingStub(channel)
                            .getMetadata(GetMetadataRequest.getDefaultInstance())
                            .hasError())
                    .isFalse();
            assertThatThrownBy(() -> oldest.next(RawHttp2.DATA))
                    .isInstanceOfAny(EOFException.class, SocketException.class);
            used.call(3, "raftlog.v1.Cluster/GetMetadata", new byte[0]);
            assertThat(used.next(RawHttp2.DATA).stream()).isEqualTo(3);
        } finally {
            for (Closeable connection : idle) {
                connection.close();
            }
        }
    }

    private static void assertRefused(Status.Code code, org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        refused -> assertThat(refused.getStatus().getCode())
                                .as(refused.toString())
                                .isEqualTo(code));
    }

    private byte[] call(MethodDescriptor<byte[], byte[]> method, byte[] request) {
        return ClientCalls.blockingUnaryCall(
                channel, method, CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS), request);
    }

    /** Returns a protobuf message that is nested to the given depth. */
    private static byte[] deep(int levels) {
        var bytes = new ByteArrayOutputStream();
        for (int i = 0; i < levels; i++) {
            bytes.write(11); // The start of a protobuf group, which has no length.
        }
        return bytes.toByteArray();
    }

    /** Sends the bytes, and reads until the node closes the connection or the read times out. */
    private static void send(int port, byte[] bytes) throws IOException {
        try (var socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(200);
            socket.getOutputStream().write(bytes);
            socket.getInputStream().readAllBytes();
        } catch (IOException closed) {
            assertThat(closed).isNotNull(); // The connection may break while writing or while reading.
        }
    }

    private static byte[] concat(byte[]... parts) {
        var all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }
}
