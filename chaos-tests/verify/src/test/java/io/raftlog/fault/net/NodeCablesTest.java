package io.raftlog.fault.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.fault.system.SystemTool;
import io.raftlog.tier.Slow;
import io.raftlog.tools.cluster.NodeLocation;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@Slow("waits for messages while cables are pulled")
class NodeCablesTest {
    private static final int PORT = 9_000;
    private static final int SHORT_TIMEOUT_MS = 300;
    private static final int TIMEOUT_MS = 20_000;

    private NodeCables cables = NodeCables.NONE;

    @BeforeEach
    void create() {
        assumeTrue(NodeCables.unavailable().isEmpty(), () -> "no cables: " + NodeCables.unavailable());
        cables = NodeCables.create(2);
    }

    @AfterEach
    void remove() {
        cables.close();
    }

    @Test
    void bytesSentWhileACableIsPulledArriveAfterItIsPlugged() throws Exception {
        Process echo = listening(1);
        try (Socket before = connected(1, TIMEOUT_MS)) {
            before.getOutputStream().write(1);
            assertThat(before.getInputStream().read()).isEqualTo(1);

            cables.pull(1);
            before.getOutputStream().write(2);
            before.setSoTimeout(SHORT_TIMEOUT_MS);
            assertThatThrownBy(() -> before.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
            assertThatThrownBy(() -> connected(1, SHORT_TIMEOUT_MS)).isInstanceOf(SocketTimeoutException.class);

            cables.plug(1);
            before.setSoTimeout(TIMEOUT_MS);
            assertThat(before.getInputStream().read()).isEqualTo(2);
        } finally {
            echo.destroyForcibly().waitFor();
        }
    }

    @Test
    void aPulledCableDoesNotAffectOtherNodes() throws Exception {
        Process echo = listening(2);
        cables.pull(1);
        try (Socket other = connected(2, TIMEOUT_MS)) {
            other.getOutputStream().write(1);

            assertThat(other.getInputStream().read()).isEqualTo(1);
        } finally {
            echo.destroyForcibly().waitFor();
        }
    }

    @Test
    void aConnectionToAClosedPortIsRefused() {
        assertThatThrownBy(() -> connected(1, TIMEOUT_MS)).isInstanceOf(ConnectException.class);
    }

    @Test
    void closeRemovesAllLinksAndNamespaces() {
        String ours = location(1).networkNamespace().orElseThrow();

        cables.close();

        assertThat(SystemTool.run("ip", "netns", "list")).doesNotContain(ours);
        assertThat(SystemTool.run("ip", "link", "show")).doesNotContain(ours.substring(0, ours.indexOf('-')));
        assertThat(cables.locations()).isEmpty();
    }

    private Process listening(int node) throws IOException {
        Process echo = new ProcessBuilder(
                        "nsenter",
                        "--net=/run/netns/" + location(node).networkNamespace().orElseThrow(),
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Echo.class.getName())
                .redirectErrorStream(true)
                .start();
        assertThat(echo.inputReader().readLine()).isEqualTo("listens");
        return echo;
    }

    private Socket connected(int node, int timeoutMs) throws IOException {
        var socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(location(node).host(), PORT), timeoutMs);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private NodeLocation location(int node) {
        return Objects.requireNonNull(cables.locations().get(node));
    }

    /** An echo server for one connection. */
    static final class Echo {
        private Echo() {}

        public static void main(String[] args) throws IOException {
            try (var server = new ServerSocket(PORT)) {
                System.out.println("listens");
                try (Socket caller = server.accept()) {
                    caller.getInputStream().transferTo(caller.getOutputStream());
                }
            }
        }
    }
}
