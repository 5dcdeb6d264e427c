package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.raftlog.eventloop.EventLoops;
import java.io.EOFException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FrameSocketTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    private final EventLoops loops = new EventLoops(1);
    private final EventLoop loop = loops.peers();
    private final Channel channel = new NioSocketChannel();
    private final FrameSocket socket = new FrameSocket(channel);

    @AfterEach
    void stop() {
        loops.release();
    }

    @Test
    void theFramesOfAnIterationLeaveWithOneWrite() throws Exception {
        var writes = new AtomicInteger();
        try (Socket other = connect()) {
            channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
                @Override
                public void flush(ChannelHandlerContext context) {
                    writes.incrementAndGet();
                    context.flush();
                }
            });
            List<Frame> frames = IntStream.range(0, 16)
                    .mapToObj(call -> Frame.ofText(FrameKind.APPEND, call, "entries"))
                    .toList();

            loop.execute(() -> frames.forEach(frame -> loop.execute(() -> socket.send(frame))));

            for (Frame frame : frames) {
                assertThat(Wire.read(other)).isEqualTo(frame);
            }
            assertThat(writes).hasValue(1);
        }
    }

    @Test
    void aFrameThatHasArrivedIsReadAfterTheOtherEndHasClosed() throws Exception {
        Frame last = Frame.ofText(FrameKind.FAILED, 1, "the reason");
        try (Socket other = connect()) {
            Wire.write(other, last);
        }

        assertThat(socket.read()).isEqualTo(last);
        assertThatThrownBy(socket::read).isInstanceOf(EOFException.class);
    }

    @Test
    void noByteIsLostInAMoveToAnotherLoop() throws Exception {
        Frame frame = Wire.frame(FrameKind.APPEND, 1, new byte[100]);
        byte[] bytes = Wire.bytesOf(frame);
        try (Socket other = connect()) {
            other.getOutputStream().write(bytes, 0, 20);
            assertThat(socket.peekKind()).isEqualTo(FrameKind.APPEND);

            socket.moveTo(loops.data().next());
            other.getOutputStream().write(bytes, 20, bytes.length - 20);

            assertThat(socket.read()).isEqualTo(frame);
            assertThat(channel.eventLoop()).isSameAs(loops.data().next());
        }
    }

    /** Otherwise a caller could tie up a thread, and need no connection for it. */
    @Test
    void tlsDoesNotWaitForAConnectionThatHasEnded() throws Exception {
        try (Socket other = connect()) {
            other.getOutputStream().write(0x16);
        }
        assertThatThrownBy(socket::peekKind).isInstanceOf(EOFException.class);
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(false);

        assertThatThrownBy(() -> socket.startTls(engine)).isInstanceOf(SocketException.class);
    }

    /** A thread that is interrupted while it connects closes its socket at this point. */
    @Test
    void aSocketThatWaitsForItsLoopCanBeClosed() throws Exception {
        var busy = new CompletableFuture<Boolean>();
        loop.execute(busy::join);
        loop.register(channel);

        socket.close();
        busy.complete(true);

        assertThat(channel.closeFuture()).succeedsWithin(DEADLINE);
    }

    /** Connects the socket, and returns its other end. */
    private Socket connect() throws Exception {
        try (ServerSocket listener = Wire.listen()) {
            socket.setTimeout(DEADLINE);
            loop.register(channel).sync();
            channel.connect(Wire.addressOf(listener)).sync();
            return listener.accept();
        }
    }
}
