package io.raftlog.tools.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests connections from node 1 to node 2 through the proxy, with real sockets. */
class ProxiedNetworkTest {
    private static final Direction FORWARD = new Direction(1, 2);
    private static final Direction REVERSE = new Direction(2, 1);
    private static final int TIMEOUT_MS = 10_000;
    /** How long to wait before concluding that bytes are held. Loopback delivery is much faster than this. */
    private static final int SILENCE_MS = 100;

    private ServerSocket node2;
    private ProxiedNetwork network;

    @BeforeEach
    void open() throws IOException {
        node2 = listen(0);
        var address = new NodeAddress("127.0.0.1", node2.getLocalPort());
        network = ProxiedNetwork.between(Map.of(1, List.of(), 2, List.of(address)), "127.0.0.1", 42);
    }

    @AfterEach
    void close() throws IOException {
        network.close();
        node2.close();
        assertThat(Thread.getAllStackTraces().keySet())
                .noneMatch(thread -> thread.getName().equals("fault-proxies"));
    }

    @Test
    void bytesAndEndOfStreamPassBothWays() throws Exception {
        try (Socket client = dial();
                Socket server = accept()) {
            send(client, 1, 2, 3);
            send(server, 4);

            assertThat(receive(server, 3)).containsExactly(1, 2, 3);
            assertThat(receive(client, 1)).containsExactly(4);

            client.shutdownOutput();
            assertThat(server.getInputStream().read()).isEqualTo(-1);
            send(server, 5);
            assertThat(receive(client, 1)).containsExactly(5);
        }
    }

    @Test
    void megabytesPassUnchangedThroughASmallBuffer() throws Exception {
        byte[] sent = new byte[8 << 20];
        for (int i = 0; i < sent.length; i++) {
            sent[i] = (byte) (i * 31 + i / 251);
        }
        network.set(Set.of(FORWARD), LinkCondition.slow(Duration.ofMillis(1), Duration.ofMillis(1)));
        try (Socket client = dial();
                Socket server = accept()) {
            var writer = new Thread(() -> sendAll(client, sent), "writer");
            writer.start();

            byte[] received = server.getInputStream().readNBytes(sent.length);

            assertThat(received).isEqualTo(sent);
            writer.join(TIMEOUT_MS);
        }
    }

    @Test
    void heldBytesArriveAfterHealing() throws Exception {
        try (Socket client = dial();
                Socket server = accept()) {
            network.set(Set.of(FORWARD), LinkCondition.HELD);
            send(client, 7);
            send(server, 8);

            assertThat(receive(client, 1)).as("the other direction").containsExactly(8);
            assertSilent(server);
            assertThat(network.affectedBytes()).isEqualTo(1);

            network.heal(Set.of(FORWARD));

            assertThat(receive(server, 1)).containsExactly(7);
        }
    }

    @Test
    void lostBytesResetTheConnectionAfterHealing() throws Exception {
        try (Socket client = dial();
                Socket server = accept()) {
            network.set(Set.of(FORWARD), LinkCondition.DROPPED);
            send(client, 7);

            await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> network.affectedBytes() == 1);
            assertSilent(server);

            network.healAll();

            assertThatThrownBy(() -> server.getInputStream().read()).isInstanceOf(SocketException.class);
            assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketException.class);
        }
        assertWorks();
    }

    @Test
    void aCloseIsDeliveredOnlyAfterHealing() throws Exception {
        try (Socket client = dial();
                Socket server = accept()) {
            network.set(Set.of(REVERSE), LinkCondition.HELD);
            server.close();

            assertSilent(client);

            network.healAll();

            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void aConnectionMadeDuringACutIsSilentAndWorksAfterwards() throws Exception {
        network.set(Set.of(REVERSE), LinkCondition.DROPPED);
        try (Socket client = dial()) {
            send(client, 1);
            assertSilent(client);
            network.healAll();
            try (Socket server = accept()) {
                assertThat(receive(server, 1)).containsExactly(1);
            }
        }
    }

    @Test
    void theRelayRefusesWhileItsTargetDoes() throws Exception {
        int port = node2.getLocalPort();
        try (Socket client = dial();
                Socket server = accept()) {
            node2.close();
            server.setSoLinger(true, 0);
            server.close();

            assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketException.class);
            // The relay must refuse connections by now, because a node that lost its connection dials again at once.
            assertThatThrownBy(this::dial).isInstanceOf(ConnectException.class);
        }
        node2 = listen(port);

        await().atMost(Duration.ofMillis(TIMEOUT_MS)).ignoreExceptions().untilAsserted(this::assertWorks);
    }

    @Test
    void aCutHidesThatThePortIsClosed() throws Exception {
        node2.close();
        network.set(Set.of(FORWARD), LinkCondition.DROPPED);

        try (Socket client = dial()) {
            assertSilent(client);
        }
    }

    @Test
    void brokenConnectionsBreakOnBothSidesAndNewOnesWork() throws Exception {
        try (Socket client = dial();
                Socket server = accept()) {
            network.breakConnections(Set.of(REVERSE));

            assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketException.class);
            assertThatThrownBy(() -> server.getInputStream().read()).isInstanceOf(SocketException.class);
        }
        assertWorks();
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> network.connections(FORWARD) == 0);
    }

    @Test
    void aHalfClosedConnectionWorksInTheOtherDirection() throws Exception {
        try (Socket client = dial();
                Socket server = accept()) {
            network.halfClose(FORWARD);

            assertThat(server.getInputStream().read()).isEqualTo(-1);
            send(server, 6);
            assertThat(receive(client, 1)).containsExactly(6);
        }
    }

    @Test
    void aFlappingLinkHoldsBytesUntilItIsHealed() throws Exception {
        try (Socket client = dial();
                Socket server = accept()) {
            network.flap(Set.of(FORWARD), LinkCondition.HELD, Duration.ofMillis(20), Duration.ofMillis(20));
            // Loop until some bytes were held, because a fixed number of round trips could all fall into one open
            // phase.
            long deadline = System.nanoTime() + Duration.ofMillis(TIMEOUT_MS).toNanos();
            for (int i = 0; i < 20 || (network.affectedBytes() == 0 && System.nanoTime() - deadline < 0); i++) {
                send(client, i % 100);
                assertThat(receive(server, 1)).containsExactly(i % 100);
            }
            assertThat(network.affectedBytes()).as("bytes that were held").isPositive();

            network.healAll();
            long before = network.affectedBytes();
            send(client, 1);
            receive(server, 1);
            assertThat(network.affectedBytes()).isEqualTo(before);
        }
    }

    private void assertWorks() throws IOException {
        try (Socket client = dial();
                Socket server = accept()) {
            send(client, 9);
            assertThat(receive(server, 1)).containsExactly(9);
        }
    }

    private Socket dial() throws IOException {
        NodeAddress detour = network.routesOf(1).to(new NodeAddress("127.0.0.1", node2Port()));
        var socket = new Socket(detour.host(), detour.port());
        socket.setSoTimeout(TIMEOUT_MS);
        return socket;
    }

    private int node2Port() {
        return network.routesOf(1).detours().keySet().iterator().next().port();
    }

    private Socket accept() throws IOException {
        node2.setSoTimeout(TIMEOUT_MS);
        Socket socket = node2.accept();
        socket.setSoTimeout(TIMEOUT_MS);
        return socket;
    }

    private static ServerSocket listen(int port) throws IOException {
        var listener = new ServerSocket();
        listener.setReuseAddress(true);
        listener.bind(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), port));
        return listener;
    }

    private static void send(Socket socket, int... bytes) throws IOException {
        for (int each : bytes) {
            socket.getOutputStream().write(each);
        }
    }

    private static void sendAll(Socket socket, byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static byte[] receive(Socket socket, int count) throws IOException {
        return socket.getInputStream().readNBytes(count);
    }

    private static void assertSilent(Socket socket) throws IOException {
        socket.setSoTimeout(SILENCE_MS);
        assertThatThrownBy(() -> socket.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
        socket.setSoTimeout(TIMEOUT_MS);
    }
}
