package io.raftlog.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the client against powered-off machines, which neither accept nor refuse connections and do not respond on open
 * connections.
 */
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
