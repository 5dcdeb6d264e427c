package io.raftlog.broker.listener.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.SslProvider;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool;
import io.raftlog.eventloop.BoundedAcceptor;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Slow("loads two TLS libraries")
class ServerTlsTest {
    private static final String HOST = "127.0.0.1";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int MAX_HANDSHAKES = 16;
    private static final int EARLY_BYTES = 2 << 20;

    @ParameterizedTest
    @EnumSource(names = {"OPENSSL", "JDK"})
    void stalledHandshakesAreBoundedAndGiveWayToAGoodOne(SslProvider provider) throws Exception {
        CertifiedKey key = ClusterAuthority.create(Instant.now()).issueServer(List.of(HOST), Instant.now());
        var handshakes = new SlotPool("handshakes", MAX_HANDSHAKES, Integer.MAX_VALUE, System::nanoTime);
        EventLoopGroup network = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        List<Socket> sockets = new ArrayList<>();
        try (ServerTls tls = ServerTls.start(
                manager(key), new TrustsAll(CompletableFuture.completedFuture(null)), handshakes, provider)) {
            Channel server = BoundedAcceptor.bind(
                    new NodeAddress(HOST, 0), network, NodeBudgets.ofHeap().kafkaConnections(), (connection, slot) -> {
                        connection.pipeline().addLast(new Echo());
                        tls.addTo(connection, ServerTls.Protocol.KAFKA);
                    });
            int port = ((InetSocketAddress) server.localAddress()).getPort();
            for (int i = 0; i < 2 * MAX_HANDSHAKES; i++) {
                connect(port, sockets).getOutputStream().write(new byte[] {0x16, 3, 1, 2, 0, 1});
            }
            await().atMost(TIMEOUT).until(() -> handshakes.usage().evicted() == MAX_HANDSHAKES);
            Socket plain = connect(port, sockets);
            plain.getOutputStream().write(7);

            assertThat(plain.getInputStream().read()).isEqualTo(7);
            assertThat(TlsProbe.mismatch(
                            connect(port, sockets), HOST, key.chain().get(0).getEncoded(), TIMEOUT))
                    .isEmpty();
            assertThat(TlsProbe.mismatch(connect(port, sockets), HOST, new byte[1], TIMEOUT))
                    .isPresent();
            for (Socket socket : sockets) {
                socket.close();
            }
            await().atMost(TIMEOUT).until(() -> handshakes.usage().open() == 0);
        } finally {
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"OPENSSL", "JDK"})
    void aHandshakeThatWaitsForTheNodeBuffersLittleAndLosesNothing(SslProvider provider) throws Exception {
        ClusterAuthority authority = ClusterAuthority.create(Instant.now());
        CertifiedKey key = authority.issueServer(List.of(HOST), Instant.now());
        var verdict = new CompletableFuture<Void>();
        var handshakes = new SlotPool("handshakes", MAX_HANDSHAKES, Integer.MAX_VALUE, System::nanoTime);
        var accepted = new CompletableFuture<Channel>();
        var received = new AtomicLong();
        var decrypted = new AtomicLong();
        EventLoopGroup network = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        SSLContext client = SSLContext.getInstance("TLSv1.3");
        client.init(
                new KeyManager[] {manager(authority.issueAdmin(Instant.now()))},
                new TrustManager[] {new TrustsAll(verdict)},
                null);
        try (ServerTls tls = ServerTls.start(manager(key), new TrustsAll(verdict), handshakes, provider)) {
            Channel server = BoundedAcceptor.bind(
                    new NodeAddress(HOST, 0), network, NodeBudgets.ofHeap().kafkaConnections(), (connection, slot) -> {
                        connection.pipeline().addLast(new Counter(decrypted));
                        tls.addTo(connection, ServerTls.Protocol.KAFKA);
                        connection.pipeline().addFirst(new Counter(received));
                        accepted.complete(connection);
                    });
            int port = ((InetSocketAddress) server.localAddress()).getPort();
            // In TLS 1.3 a client may send data before the server has checked its certificate.
            var sent = new FutureTask<>(() -> {
                Socket socket = client.getSocketFactory().createSocket(HOST, port);
                socket.getOutputStream().write(new byte[EARLY_BYTES]);
                return socket;
            });
            new Thread(sent).start();
            Channel connection = accepted.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            await().atMost(TIMEOUT).until(() -> !connection.config().isAutoRead() || received.get() > EARLY_BYTES);

            assertThat(received).hasValueLessThan(EARLY_BYTES / 8);
            verdict.complete(null);
            await().atMost(TIMEOUT).until(() -> decrypted.get() == EARLY_BYTES);
            sent.get().close();
        } finally {
            verdict.complete(null);
            network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    private static Socket connect(int port, List<Socket> open) throws Exception {
        var socket = new Socket(HOST, port);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        open.add(socket);
        return socket;
    }

    private static X509ExtendedKeyManager manager(CertifiedKey key) throws Exception {
        char[] passphrase = {'x'};
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setKeyEntry("key", key.key(), passphrase, key.chain().toArray(X509Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, passphrase);
        return (X509ExtendedKeyManager) keys.getKeyManagers()[0];
    }

    private static final class Counter extends ChannelInboundHandlerAdapter {
        private final AtomicLong total;

        Counter(AtomicLong total) {
            this.total = total;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            total.addAndGet(((ByteBuf) bytes).readableBytes());
            context.fireChannelRead(bytes);
        }
    }

    /** Trusts a server at once, and a client when the verdict completes. */
    private static final class TrustsAll extends X509ExtendedTrustManager {
        private final CompletableFuture<Void> verdict;

        TrustsAll(CompletableFuture<Void> verdict) {
            this.verdict = verdict;
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine) {
            verdict.join();
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    private static final class Echo extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            context.writeAndFlush(bytes);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
            context.close();
        }
    }
}
