package io.raftlog.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Deadline;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.fake.Conditions;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Tests the client against powered-off machines, which neither accept nor refuse connections and do not respond on open
 * connections.
 */
@Slow("waits for timeouts")
class SilentNodesTest {
    /** The number of changes to make. Changes are sent round-robin, so every node is tried first at least once. */
    private static final int CHANGES = 4;

    @Test
    void aChangeIsMadeAlthoughANodeNeitherAcceptsNorRefuses() throws Exception {
        try (FakeCluster cluster = new FakeCluster(1);
                SilentPort silent = new SilentPort()) {
            List<NodeAddress> servers =
                    List.of(silent.address(), cluster.node(1).address());
            try (RaftlogClient client = RaftlogClient.connect(cluster.config().withBootstrapServers(servers))) {
                change(client);
            }
        }
    }

    @Test
    void aChangeIsNotSentToAnUnresponsiveNode() {
        try (FakeCluster cluster = new FakeCluster(2);
                RaftlogClient client = RaftlogClient.connect(cluster.config())) {
            change(client);

            cluster.node(1).pause();
            change(client);
        }
    }

    @Test
    void theFirstRequestGetsTheCallersTimeout() {
        try (FakeCluster cluster = new FakeCluster(1)) {
            var deadline = new CompletableFuture<Deadline>();
            cluster.onResponse(response -> {
                deadline.complete(Context.current().getDeadline());
                return response;
            });

            cluster.connect(cluster.config().withRequestTimeout(Duration.ofMinutes(90)))
                    .close();

            assertThat(deadline.join().timeRemaining(TimeUnit.HOURS)).isEqualTo(1);
        }
    }

    @Test
    @LongRunning("waits for Netty's handshake timeout, which has no injected clock")
    void connectingOutlastsTheTimeoutOfTls() throws Exception {
        try (var unread = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            unread.setSoTimeout((int) Conditions.TIMEOUT.toMillis());
            var config = ClientConfig.of("127.0.0.1:" + unread.getLocalPort())
                    .withTls(Tls.systemTrust())
                    .withRequestTimeout(Duration.ofMinutes(2));

            var connecting = CompletableFuture.runAsync(
                    () -> RaftlogClient.connect(config).close());

            for (int handshake = 0; handshake < 3; handshake++) {
                try (Socket abandoned = unread.accept()) {
                    assertThat(abandoned.getInputStream().readAllBytes()).isNotEmpty();
                    assertThat(connecting).isNotDone();
                }
            }
        }
    }

    /** The only working node refuses the first attempt, which thus ends when the silent server has timed out. */
    @Test
    void connectingOutlastsTheTimeoutOfTcp() throws Exception {
        var notReady = GetMetadataResponse.newBuilder();
        notReady.getErrorBuilder().setCode(ErrorCode.NOT_READY.id());
        var attempts = new AtomicInteger();
        try (FakeCluster cluster = new FakeCluster(1);
                SilentPort silent = new SilentPort()) {
            cluster.onResponse(response -> attempts.incrementAndGet() == 1 ? notReady.build() : response);

            cluster.connect(ClientConfig.of(
                            List.of(silent.address(), cluster.node(1).address())))
                    .close();

            assertThat(attempts).hasValueGreaterThan(1);
        }
    }

    /**
     * Creates several topics. This also detects a request that is applied twice, because the second creation would
     * fail.
     */
    private static void change(RaftlogClient client) {
        for (int i = 0; i < CHANGES; i++) {
            String topic = "topic-" + client.admin().listTopics().join().size();
            assertThat(client.admin().createTopic(NewTopic.of(topic)).join().name())
                    .isEqualTo(topic);
        }
    }

    /** A port whose accept queue is full: the kernel silently drops further connections. */
    private static final class SilentPort implements AutoCloseable {
        private static final int MAX_QUEUED = 10;
        private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(300);

        private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        private final List<Socket> queued = new ArrayList<>();

        SilentPort() throws IOException {
            while (queued.size() < MAX_QUEUED) {
                var socket = new Socket();
                queued.add(socket);
                try {
                    socket.connect(listener.getLocalSocketAddress(), (int) CONNECT_TIMEOUT.toMillis());
                } catch (SocketTimeoutException silent) {
                    return;
                }
            }
            throw new IOException("the system accepts connections that no program takes");
        }

        NodeAddress address() {
            return new NodeAddress("127.0.0.1", listener.getLocalPort());
        }

        @Override
        public void close() throws IOException {
            for (Socket socket : queued) {
                socket.close();
            }
            listener.close();
        }
    }
}
