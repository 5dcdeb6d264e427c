package io.raftlog.raft.transport;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.BytesValue;
import com.google.protobuf.ListValue;
import com.google.protobuf.StringValue;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.Value;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteFailureException;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests calls and streams between two nodes over real connections. */
class PeerMethodsTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final PeerPort.Method<StringValue, StringValue> ECHO =
            new PeerPort.Method<>("echo", StringValue.parser(), StringValue.parser());

    private final PeerTransport local = PeerTransportTest.transportOf("n1", new CompletableFuture<>());
    private final PeerTransport remote = PeerTransportTest.transportOf("n2", new CompletableFuture<>());
    private final PeerPort port = local.port();

    @BeforeEach
    void start() throws IOException {
        remote.start();
        port.addNode(member(2, remote.getInetSocketAddress().getPort()));
    }

    @AfterEach
    void stop() throws IOException {
        local.close();
        remote.close();
    }

    @Test
    void aPendingCallDoesNotDelayOthers() {
        var slow = new CompletableFuture<StringValue>();
        remote.port()
                .serveCalls(
                        ECHO,
                        request ->
                                request.getValue().equals("slow") ? slow : CompletableFuture.completedFuture(request));

        var first = port.call(2, ECHO, StringValue.of("slow"), DEADLINE);
        assertThat(echo("fast")).succeedsWithin(DEADLINE).isEqualTo(StringValue.of("fast"));
        slow.complete(StringValue.of("done"));

        assertThat(first).succeedsWithin(DEADLINE).isEqualTo(StringValue.of("done"));
    }

    @Test
    void aCallOfAnUnknownMethodOrWithAnInvalidRequestFailsAlone() {
        assertThat(echo("early")).failsWithin(DEADLINE).withThrowableThat().withMessageContaining("does not serve");
        remote.port().serveCalls(ECHO, CompletableFuture::completedFuture);
        var mistyped = new PeerPort.Method<>(ECHO.name(), BytesValue.parser(), StringValue.parser());
        var invalidUtf8 = BytesValue.of(com.google.protobuf.ByteString.copyFrom(new byte[] {-1}));

        assertThat(port.call(2, mistyped, invalidUtf8, DEADLINE))
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withCauseInstanceOf(RemoteFailureException.class);
        assertThat(echo("valid")).succeedsWithin(DEADLINE);
    }

    @Test
    void aRequestLosesItsUnknownFieldsAndHasBoundedLists() {
        var lists = new PeerPort.Method<>("lists", ListValue.parser(), ListValue.parser());
        remote.port().serveCalls(lists, CompletableFuture::completedFuture);
        var unknown = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        var tooLong = ListValue.newBuilder()
                .addAllValues(Collections.nCopies(PeerMethods.MAX_ENTRIES + 1, Value.getDefaultInstance()))
                .build();

        assertThat(port.call(
                        2,
                        lists,
                        ListValue.newBuilder().setUnknownFields(unknown).build(),
                        DEADLINE))
                .succeedsWithin(DEADLINE)
                .isEqualTo(ListValue.getDefaultInstance());
        assertThat(port.call(2, lists, tooLong, DEADLINE))
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withMessageContaining("the number of list entries");
    }

    @Test
    void theCallsThatAMethodHasPendingAreBounded() throws IOException {
        var methods = (PeerMethods) remote.port();
        var response = new CompletableFuture<StringValue>();
        methods.serveCalls(ECHO, request -> response);
        ByteString call = ByteString.copyFromUtf8("\4echo");
        for (int i = 0; i < PeerMethods.MAX_PENDING_CALLS; i++) {
            methods.handleCall(FakeServer.CALLER, call);
        }

        assertThatThrownBy(() -> methods.handleCall(FakeServer.CALLER, call)).hasMessageContaining("overloaded");
        response.complete(StringValue.of("done"));
        assertThat(methods.handleCall(FakeServer.CALLER, call)).isCompleted();
    }

    /** The failure detector makes calls, and must keep running while a node accepts connections but is frozen. */
    @Test
    void aCallToAFrozenNodeTimesOutWithoutBlockingTheCaller() throws IOException {
        try (var frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port.addNode(member(2, frozen.getLocalPort()));

            assertThat(port.call(2, ECHO, StringValue.of("hello"), Duration.ofMillis(1)))
                    .failsWithin(DEADLINE)
                    .withThrowableThat()
                    .withCauseInstanceOf(TimeoutException.class);
        }
    }

    @Test
    void callsWaitInABoundedQueueAndLeaveItWhenTheyTimeOut() throws IOException {
        // The sending thread waits for the handshake of the frozen node.
        try (var frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port.addNode(member(2, frozen.getLocalPort()));
            for (int round = 0; round < 3; round++) {
                List<CompletableFuture<?>> expired = new ArrayList<>();
                for (int i = 0; i < PeerMethods.MAX_QUEUED_CALLS / 2; i++) {
                    expired.add(port.call(2, ECHO, StringValue.of("late"), Duration.ZERO));
                }
                expired.forEach(call -> assertThat(call)
                        .failsWithin(DEADLINE)
                        .withThrowableThat()
                        .withMessageNotContaining("not sent"));
            }

            await().pollDelay(Duration.ZERO)
                    .until(() -> IntStream.rangeClosed(0, PeerMethods.MAX_QUEUED_CALLS + 1)
                            .mapToObj(i -> echo("waiting")
                                    .handle((reply, failure) -> String.valueOf(failure))
                                    .getNow(""))
                            .anyMatch(failure -> failure.contains("not sent")));
        }
    }

    @Test
    void aHandlerThatThrowsFailsItsCallAndIsLogged() {
        var log = new ListAppender<ILoggingEvent>();
        log.start();
        var logger = (Logger) LoggerFactory.getLogger(PeerMethods.class);
        logger.addAppender(log);
        remote.port().serveCalls(ECHO, request -> {
            throw new IllegalArgumentException("no such group");
        });

        assertThat(echo("hello")).failsWithin(DEADLINE);

        logger.detachAppender(log);
        assertThat(log.list).singleElement().asString().contains("WARN", "echo of node 1", "no such group");
    }

    /** A heartbeat queued behind a large append could be late enough for the node to be suspected. */
    @Test
    void raftsMessagesCallsAndStreamsUseSeparateConnections() throws IOException {
        List<Socket> connections = new ArrayList<>();
        try (var listener = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            listener.setSoTimeout(Math.toIntExact(DEADLINE.toMillis()));
            var address = (InetSocketAddress) listener.getLocalSocketAddress();
            RaftPeer peer =
                    RaftPeer.newBuilder().setId("n2").setAddress(address).build();
            port.addNode(member(2, address.getPort()));

            // These calls block, and the common pool may have only one thread.
            Thread.startVirtualThread(() -> local.propose(peer, ByteString.EMPTY));
            assertThat(firstRequest(listener, connections)).isEqualTo(FrameKind.PROPOSE);
            echo("hello");
            assertThat(firstRequest(listener, connections)).isEqualTo(FrameKind.CALL);
            Thread.startVirtualThread(() -> assertThatThrownBy(() -> port.open(2, ECHO, DEADLINE)));
            assertThat(firstRequest(listener, connections)).isEqualTo(FrameKind.STREAM);

            // Raft's connection must still be in use: the two later connections must not have replaced it.
            Thread.startVirtualThread(() -> local.propose(peer, ByteString.EMPTY));
            var raftFrames = new DataInputStream(connections.get(0).getInputStream());
            assertThat(Frame.readFrom(raftFrames, Frame.Memory.UNLIMITED).kind())
                    .isEqualTo(FrameKind.PROPOSE);
        } finally {
            for (Socket connection : connections) {
                connection.close();
            }
        }
    }

    /** Accepts a connection as node 2, and returns the kind of its first frame other than IDENTIFY. */
    private static FrameKind firstRequest(ServerSocket listener, List<Socket> connections) throws IOException {
        Socket connection = listener.accept();
        connections.add(connection);
        var in = new DataInputStream(connection.getInputStream());
        Preamble.check(in);
        Frame frame = Frame.readFrom(in, Frame.Memory.UNLIMITED);
        if (frame.kind() == FrameKind.IDENTIFY) {
            new FrameSocket(connection, connection, OptionalInt.empty(), null)
                    .write(new Frame(
                            FrameKind.REPLY,
                            frame.call(),
                            new Handshake("test", Optional.empty(), 2, 0, DirectoryEpoch.NONE).toPayload()));
            frame = Frame.readFrom(in, Frame.Memory.UNLIMITED);
        }
        return frame.kind();
    }

    @Test
    void aStreamDeliversItsMessagesInOrderAndThenTheHandlersFailure() throws IOException {
        remote.port().serveStreams(ECHO, stream -> {
            stream.send(stream.receive());
            stream.send(StringValue.of("second"));
            throw new IOException("the disk is broken");
        });

        try (var stream = port.open(2, ECHO, DEADLINE)) {
            stream.send(StringValue.of("first"));

            assertThat(stream.receive().getValue()).isEqualTo("first");
            assertThat(stream.receive().getValue()).isEqualTo("second");
            assertThatThrownBy(stream::receive)
                    .isInstanceOf(RemoteFailureException.class)
                    .hasMessageContaining("the disk is broken");
        }
    }

    @Test
    void closingAStreamEndsItsHandler() throws IOException {
        var ended = new CompletableFuture<IOException>();
        remote.port().serveStreams(ECHO, stream -> {
            try {
                stream.receive();
            } catch (IOException e) {
                ended.complete(e);
            }
        });

        port.open(2, ECHO, DEADLINE).close();

        assertThat(ended).succeedsWithin(DEADLINE).isInstanceOf(EOFException.class);
    }

    /** The failure detector treats each of these failures differently. */
    @Test
    void theExceptionOfAStreamShowsTheStateOfTheNode() throws IOException {
        PeerPort.Registration served = remote.port().serveStreams(ECHO, PeerPort.Stream::receive);
        try (var stream = port.open(2, ECHO, DEADLINE)) {
            served.close();
            assertThatThrownBy(stream::receive).isInstanceOf(EOFException.class);
        }
        assertThatThrownBy(() -> port.open(2, ECHO, DEADLINE)).isInstanceOf(RemoteFailureException.class);

        remote.close();
        assertThatThrownBy(() -> port.open(2, ECHO, DEADLINE)).isInstanceOf(ConnectException.class);

        try (var frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port.addNode(member(2, frozen.getLocalPort()));
            assertThatThrownBy(() -> port.open(2, ECHO, Duration.ofMillis(1)))
                    .isInstanceOf(SocketTimeoutException.class);
        }
    }

    /** Nodes may have swapped addresses. The heartbeats of another node must not keep a dead node alive. */
    @Test
    void aStreamToAnotherNodeAtTheAddressIsRejected() {
        remote.port().serveStreams(ECHO, PeerPort.Stream::receive);
        port.addNode(member(3, remote.getInetSocketAddress().getPort()));

        assertThatThrownBy(() -> port.open(3, ECHO, DEADLINE)).hasMessage("the address belongs to node n2");
    }

    private CompletableFuture<StringValue> echo(String text) {
        return port.call(2, ECHO, StringValue.of(text), DEADLINE);
    }

    private static RaftMember member(int nodeId, int port) {
        return new RaftMember(nodeId, new NodeAddress("127.0.0.1", port));
    }
}
