package io.raftlog.raft.transport;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.raft.RemoteFailureException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerConnectionTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    private final EventLoops loops = new EventLoops(1);
    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
        loops.release();
    }

    @Test
    void everyCallGetsItsOwnReplyWhateverTheOrderOfTheReplies() throws Exception {
        var held = new ConcurrentLinkedQueue<Runnable>();
        PeerConnection connection = connect(listen((kind, payload) -> {
            var reply = new CompletableFuture<Frame.Payload>();
            Runnable respond = () -> reply.complete(new Frame.Payload.Bytes(payload));
            // Every other reply is delayed until after the next call.
            if (payload.byteAt(payload.size() - 1) % 2 == 0) {
                held.add(respond);
            } else {
                respond.run();
                held.forEach(Runnable::run);
                held.clear();
            }
            return reply;
        }));

        List<CompletableFuture<ByteString>> replies = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            replies.add(connection.call(FrameKind.APPEND, number(i)));
        }

        for (int i = 0; i < replies.size(); i++) {
            assertThat(get(replies.get(i))).isEqualTo(number(i).bytes());
        }
    }

    @Test
    void callsOfOneThreadArriveInTheirOrderWhileOthersCallToo() throws Exception {
        var arrived = new ConcurrentLinkedQueue<Integer>();
        PeerConnection connection = connect(listen((kind, payload) -> {
            arrived.add(payload.asReadOnlyByteBuffer().getInt());
            return CompletableFuture.completedFuture(new Frame.Payload.Bytes(payload));
        }));

        int threads = 4;
        int calls = 2000;
        List<CompletableFuture<ByteString>> last = new ArrayList<>();
        List<Thread> callers = new ArrayList<>();
        for (int t = 0; t < threads; t++) {
            int first = t * calls;
            var done = new CompletableFuture<ByteString>();
            last.add(done);
            var caller = new Thread(() -> {
                for (int i = first; i < first + calls - 1; i++) {
                    connection.call(FrameKind.APPEND, number(i));
                }
                connection.call(FrameKind.APPEND, number(first + calls - 1)).thenAccept(done::complete);
            });
            callers.add(caller);
            caller.start();
        }
        for (Thread caller : callers) {
            caller.join();
        }
        for (CompletableFuture<ByteString> done : last) {
            get(done);
        }

        for (int t = 0; t < threads; t++) {
            int first = t * calls;
            assertThat(arrived.stream().filter(i -> i >= first && i < first + calls))
                    .isSorted()
                    .hasSize(calls);
        }
    }

    @Test
    void aFailureOfTheOtherSideIsReportedAndTheConnectionStaysOpen() throws Exception {
        PeerConnection connection = connect(listen((kind, payload) -> {
            if (kind == FrameKind.VOTE) {
                throw new IOException("no such group");
            }
            return CompletableFuture.completedFuture(new Frame.Payload.Bytes(payload));
        }));

        assertThatThrownBy(() -> get(connection.call(FrameKind.VOTE, number(1))))
                .hasCauseInstanceOf(RemoteFailureException.class)
                .hasMessageContaining("no such group");
        assertThat(get(connection.call(FrameKind.APPEND, number(2))))
                .isEqualTo(number(2).bytes());
    }

    @Test
    void aReplyOfAnUnknownKindFailsOnlyItsCall() throws Exception {
        try (ServerSocket later = Wire.listen()) {
            PeerConnection connection = connect(Wire.addressOf(later));
            CompletableFuture<ByteString> first = connection.call(FrameKind.PROBE, number(1));
            CompletableFuture<ByteString> second = connection.call(FrameKind.PROBE, number(2));

            try (Socket socket = Wire.accept(later)) {
                for (FrameKind kind : List.of(FrameKind.UNKNOWN, FrameKind.REPLY)) {
                    Frame call = Wire.read(socket);
                    Wire.write(socket, new Frame(kind, call.call(), call.payload()));
                }
            }

            assertThatThrownBy(() -> get(first)).hasCauseInstanceOf(RemoteFailureException.class);
            assertThat(get(second)).isEqualTo(number(2).bytes());
        }
    }

    @Test
    void aReplyTooLargeForAFrameIsAFailureAndTheConnectionStaysOpen() throws Exception {
        var held = new CompletableFuture<Frame.Payload>();
        PeerConnection connection = connect(listen((kind, payload) -> {
            if (kind == FrameKind.VOTE) {
                return held;
            }
            int size = payload.asReadOnlyByteBuffer().getInt();
            return CompletableFuture.completedFuture(
                    new Frame.Payload.Bytes(UnsafeByteOperations.unsafeWrap(new byte[size])));
        }));
        CompletableFuture<ByteString> open = connection.call(FrameKind.VOTE, number(1));

        assertThatThrownBy(() -> get(connection.call(FrameKind.PROBE, number(Frame.MAX_PAYLOAD_BYTES + 1))))
                .hasCauseInstanceOf(RemoteFailureException.class)
                .hasMessageContaining((Frame.MAX_PAYLOAD_BYTES + 1) + " bytes");
        assertThat(get(connection.call(FrameKind.PROBE, number(Frame.MAX_PAYLOAD_BYTES)))
                        .size())
                .isEqualTo(Frame.MAX_PAYLOAD_BYTES);

        held.complete(number(2));
        assertThat(get(open)).isEqualTo(number(2).bytes());
    }

    @Test
    void whenAConnectionBreaksOpenAndLaterCallsFail() throws Exception {
        PeerListener silent = listen((kind, payload) -> new CompletableFuture<>());
        PeerConnection connection = connect(silent);
        List<CompletableFuture<ByteString>> calls = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            calls.add(connection.call(FrameKind.APPEND, number(i)));
        }

        silent.close();

        for (CompletableFuture<ByteString> call : calls) {
            assertThat(call).failsWithin(DEADLINE).withThrowableOfType(ExecutionException.class);
        }
        await().pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(connection.call(FrameKind.APPEND, number(1)))
                        .failsWithin(DEADLINE)
                        .withThrowableThat()
                        .withMessageContaining("broke"));
    }

    @Test
    void aConnectionWithoutRepliesIsClosed() throws Exception {
        PeerConnection connection = connect(listen((kind, payload) -> new CompletableFuture<>()));
        connection.closeIfUnresponsive(0);
        assertThat(connection.isBroken()).as("while no call is open").isFalse();

        CompletableFuture<ByteString> call = connection.call(FrameKind.APPEND, number(1));
        connection.closeIfUnresponsive(DEADLINE.toNanos());
        assertThat(connection.isBroken()).as("before the timeout").isFalse();
        await().until(() -> {
            connection.closeIfUnresponsive(1);
            return connection.isBroken();
        });
        assertThat(call).failsWithin(DEADLINE);
    }

    @Test
    void otherProtocolsAreRejectedWhileNodesAreServed() throws Exception {
        PeerListener listener =
                listen((kind, payload) -> CompletableFuture.completedFuture(new Frame.Payload.Bytes(payload)));
        PeerConnection connection = connect(listener);
        byte[] http = "GET / HTTP/1.1\r\nHost: raft\r\n\r\n".getBytes(java.nio.charset.StandardCharsets.US_ASCII);
        byte[] later = ByteBuffer.allocate(8).putLong(0x524C_5045_4552_0063L).array();
        byte[] hugeFrame = ByteBuffer.allocate(12)
                .putLong(0x524C_5045_4552_0001L)
                .putInt(Integer.MAX_VALUE)
                .array();

        for (byte[] invalid : List.of(http, later, hugeFrame)) {
            try (var client = new Socket(
                    InetAddress.getLoopbackAddress(), listener.address().getPort())) {
                client.setSoTimeout((int) DEADLINE.toMillis());
                client.getOutputStream().write(invalid);
                assertThat(endOf(client)).isTrue();
            }
        }

        assertThat(get(connection.call(FrameKind.APPEND, number(3))))
                .isEqualTo(number(3).bytes());
    }

    /** Whether the other side has closed the connection. With unread bytes, the close may arrive as a reset. */
    private static boolean endOf(Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() == -1;
        } catch (java.net.SocketException reset) {
            return true;
        }
    }

    private static ByteString get(CompletableFuture<ByteString> reply) throws Exception {
        return reply.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    private static Frame.Payload.Bytes number(int i) {
        return new Frame.Payload.Bytes(
                ByteString.copyFrom(ByteBuffer.allocate(4).putInt(0, i)));
    }

    private PeerListener listen(PeerListener.Calls calls) throws IOException {
        var listener = PeerListener.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                Wire.PLAIN,
                socket -> calls,
                NodeBudgets.ofHeap(),
                loops);
        opened.add(listener);
        return listener;
    }

    private PeerConnection connect(PeerListener listener) throws IOException {
        return connect(listener.address());
    }

    private PeerConnection connect(InetSocketAddress address) throws IOException {
        PeerConnection connection =
                PeerConnection.to(address, "n2", Wire.PLAIN, loops.data().next());
        opened.add(() -> connection.close(new IOException("the test is over")));
        return connection;
    }
}
