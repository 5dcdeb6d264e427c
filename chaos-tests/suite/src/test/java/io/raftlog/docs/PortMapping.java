package io.raftlog.docs;

import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Relays a free port of the loopback address to a port of another host, as a container engine does. */
final class PortMapping implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());

    PortMapping(String host, int port) throws IOException {
        DaemonThreads.start("port-mapping", () -> {
            while (!listener.isClosed()) {
                try {
                    Socket outside = listener.accept();
                    var inside = new Socket(host, port);
                    relay(outside, inside);
                    relay(inside, outside);
                } catch (IOException e) {
                    // The client times out, which fails the test.
                }
            }
        });
    }

    private static void relay(Socket from, Socket to) {
        DaemonThreads.start("port-mapping", () -> {
            try (from;
                    to) {
                from.getInputStream().transferTo(to.getOutputStream());
            } catch (IOException e) {
                // The other direction has closed both sockets.
            }
        });
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
