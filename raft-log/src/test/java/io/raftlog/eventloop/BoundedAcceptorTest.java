package io.raftlog.eventloop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.raftlog.budget.SlotPool;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Slow("opens many real connections")
class BoundedAcceptorTest {
    private static final String HOST = "127.0.0.1";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int LIMIT = 320;
    private static final int EXCESS = 60;

    @Test
    void acceptsWhileTheNetworkThreadsAreBusyUntilTooManyVictimsAreStillOpen() throws IOException {
        var slots = new SlotPool("connections", LIMIT, Integer.MAX_VALUE, System::nanoTime);
        EventLoopGroup network = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        Channel server = BoundedAcceptor.bind(new NodeAddress(HOST, 0), network, slots, (connection, slot) -> {});
        var busy = new CompletableFuture<Void>();
        List<Socket> sockets = new ArrayList<>();
        try {
            network.execute(busy::join);
            int port = ((InetSocketAddress) server.localAddress()).getPort();
            for (int i = 0; i < LIMIT + EXCESS; i++) {
                sockets.add(new Socket(HOST, port));
            }

            await().atMost(TIMEOUT).until(() -> slots.closing() > slots.maxClosing());
            // A paused acceptor must stay paused, although connections wait in its backlog.
            await().during(Duration.ofMillis(300))
                    .atMost(TIMEOUT)
                    .until(() -> slots.closing() <= slots.maxClosing() + 4);

            busy.complete(null);
            await().atMost(TIMEOUT).until(() -> slots.usage().evicted() == EXCESS && slots.closing() == 0);
            assertThat(slots.usage().open()).isEqualTo(LIMIT);
        } finally {
            busy.complete(null);
            for (Socket socket : sockets) {
                socket.close();
            }
            server.close().syncUninterruptibly();
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
        await().atMost(TIMEOUT).until(server.eventLoop()::isTerminated);
    }

    /** A connection that is not established yet has not started a request timeout either. */
    @Test
    void fewConnectionsAreEstablishedAheadOfTheAcceptor() throws IOException {
        var slots = new SlotPool("connections", LIMIT, Integer.MAX_VALUE, System::nanoTime);
        EventLoopGroup network = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        var busy = new CompletableFuture<Void>();
        Channel server =
                BoundedAcceptor.bind(new NodeAddress(HOST, 0), network, slots, (connection, slot) -> busy.join());
        List<SocketChannel> sockets = new ArrayList<>();
        try {
            // The acceptor must block before the backlog fills, or TCP's retries would find room in it.
            sockets.add(SocketChannel.open(server.localAddress()));
            await().atMost(TIMEOUT).until(() -> slots.usage().open() == 1);
            for (int i = 0; i < LIMIT; i++) {
                SocketChannel socket = SocketChannel.open();
                sockets.add(socket);
                socket.configureBlocking(false);
                socket.connect(server.localAddress());
            }

            await().during(Duration.ofMillis(300))
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(established(sockets)).isBetween(100, 200));
        } finally {
            busy.complete(null);
            for (SocketChannel socket : sockets) {
                socket.close();
            }
            server.close().syncUninterruptibly();
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    private static int established(List<SocketChannel> sockets) throws IOException {
        int established = 0;
        for (SocketChannel socket : sockets) {
            established += socket.finishConnect() ? 1 : 0;
        }
        return established;
    }

    /** A slot that is never released would count as closing, and so pause the port forever. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConnectionThatIsEvictedDuringItsSetUpIsClosedAndReleased(boolean setUpFails) throws IOException {
        var slots = new SlotPool("connections", 1, Integer.MAX_VALUE, System::nanoTime);
        EventLoopGroup network = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        Channel server = BoundedAcceptor.bind(new NodeAddress(HOST, 0), network, slots, (connection, slot) -> {
            slots.admit(slot.address(), () -> {}).orElseThrow().release();
            if (setUpFails) {
                throw new IllegalStateException("injected");
            }
        });
        try (var socket = new Socket(HOST, ((InetSocketAddress) server.localAddress()).getPort())) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());

            assertThat(socket.getInputStream().read()).isEqualTo(-1);
            await().atMost(TIMEOUT)
                    .until(() -> slots.closing() == 0 && slots.usage().open() == 0);
        } finally {
            server.close().syncUninterruptibly();
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }
}
