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
import io.raftlog.eventloop.EventLoops;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.RemoteFailureException;
import io.raftlog.tier.Slow;
import java.io.ByteArrayOutputStream;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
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

    private final EventLoops loops = new EventLoops(1);
    private final PeerTransport local = PeerTransportTest.transportOf("n1", loops);
    private final PeerTransport remote = PeerTransportTest.transportOf("n2", loops);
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
        loops.release();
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
            methods.handleCall(Wire.handshakeOf(1), call);
        }

        assertThatThrownBy(() -> methods.handleCall(Wire.handshakeOf(1), call)).hasMessageContaining("overloaded");
        response.complete(StringValue.of("done"));
        assertThat(methods.handleCall(Wire.handshakeOf(1), call)).isCompleted();
    }

    /** Replies are not charged to a budget, and a small call may have a large one. */
    @Test
    @Slow("sends more than the sockets' buffers hold")
    void theCallsOfANodeThatReadsNoRepliesWaitUntilItDoes() throws IOException {
        int calls = 500;
        var handled = new AtomicInteger();
        var large = StringValue.of("x".repeat(64 << 10));
        remote.port().serveCalls(ECHO, request -> {
            handled.incrementAndGet();
            return CompletableFuture.completedFuture(large);
        });
        var burst = new ByteArrayOutputStream();
        for (int call = 0; call < calls; call++) {
            burst.write(Wire.bytesOf(Frame.ofText(FrameKind.CALL, call, "\4echo")));
        }

        try (Socket caller = Wire.connect(remote.getInetSocketAddress())) {
            Wire.write(caller, Wire.identify(3));
            assertThat(Wire.read(caller).kind()).isEqualTo(FrameKind.REPLY);
            burst.writeTo(caller.getOutputStream());
            for (int i = 0; i < calls / 2; i++) {
                assertThat(echo("another node")).succeedsWithin(DEADLINE);
                handled.decrementAndGet();
            }

            for (int call = 0; call < calls; call++) {
                // The sockets' buffers hold a few megabytes.
                assertThat(handled.get() - call).isLessThan(calls / 2);
                assertThat(Wire.read(caller).call()).isEqualTo(call);
            }
        }
    }

    @Test
    void aHandlerThatBlocksDelaysNoOtherNode() throws IOException {
        var begun = new CompletableFuture<Boolean>();
        var released = new CompletableFuture<StringValue>();
        remote.port()
                .serveCalls(
                        ECHO,
                        request -> CompletableFuture.completedFuture(begun.complete(true) ? released.join() : request));
        try (PeerTransport third = PeerTransportTest.transportOf("n3", loops)) {
            third.port().addNode(member(2, remote.getInetSocketAddress().getPort()));
            var blocked = third.port().call(2, ECHO, StringValue.of("first"), DEADLINE);
            assertThat(begun).succeedsWithin(DEADLINE);

            assertThat(echo("second")).succeedsWithin(DEADLINE);

            released.complete(StringValue.of("done"));
            assertThat(blocked).succeedsWithin(DEADLINE);
        }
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
        // The calls wait for the handshake of the frozen node.
        try (var frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port.addNode(member(2, frozen.getLocalPort()));
            for (int round = 0; round < 3; round++) {
                List<CompletableFuture<?>> expired = new ArrayList<>();
                for (int i = 0; i < Peers.MAX_WAITING_CALLS / 2; i++) {
                    expired.add(port.call(2, ECHO, StringValue.of("late"), Duration.ZERO));
                }
                expired.forEach(call -> assertThat(call)
                        .failsWithin(DEADLINE)
                        .withThrowableThat()
                        .withMessageNotContaining("not sent"));
            }

            await().pollDelay(Duration.ZERO)
                    .until(() -> IntStream.rangeClosed(0, Peers.MAX_WAITING_CALLS + 1)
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

            local.propose(peer, ByteString.EMPTY);
            assertThat(firstRequest(listener, connections)).isEqualTo(FrameKind.PROPOSE);
            echo("hello");
            assertThat(firstRequest(listener, connections)).isEqualTo(FrameKind.CALL);
            Thread.startVirtualThread(() -> assertThatThrownBy(() -> port.open(2, ECHO, DEADLINE)));
            assertThat(firstRequest(listener, connections)).isEqualTo(FrameKind.STREAM);

            // Raft's connection must still be in use: the two later connections must not have replaced it.
            local.propose(peer, ByteString.EMPTY);
            assertThat(Wire.read(connections.getFirst()).kind()).isEqualTo(FrameKind.PROPOSE);
        } finally {
            for (Socket connection : connections) {
                connection.close();
            }
        }
    }

    /** Accepts a connection as node 2, and returns the kind of its first frame other than IDENTIFY. */
    private static FrameKind firstRequest(ServerSocket listener, List<Socket> connections) throws IOException {
        Socket connection = Wire.accept(listener);
        connections.add(connection);
        Wire.answerHandshake(connection, 2);
        return Wire.read(connection).kind();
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
