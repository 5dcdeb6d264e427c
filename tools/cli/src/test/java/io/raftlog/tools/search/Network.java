package io.raftlog.tools.search;

import io.raftlog.common.DaemonThreads;
import io.raftlog.tier.TestPorts;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Relays all connections between the nodes of a cluster, and those of commands. It can delay and break them at random, and isolate nodes. The seed decides
 * the faults of each connection, but threads decide the order of the connections.
 *
 * <p>Thread-safe.
 */
final class Network implements AutoCloseable {
    private static final int MAX_DELAY_MS = 30;
    private static final int READS_PER_BREAK = 60;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final int nodes;
    private final Random seeds;
    private final Interface commands = new Interface(0, false);
    private final Map<Integer, String> clientAddresses = new HashMap<>();
    private final Map<Integer, Interface> listening = new ConcurrentHashMap<>();
    private volatile Set<Integer> isolated = Set.of();
    private volatile boolean flaky;

    Network(int nodes, long seed) throws IOException {
        this.nodes = nodes;
        this.seeds = new Random(seed);
        for (int nodeId = 1; nodeId <= nodes; nodeId++) {
            clientAddresses.put(nodeId, commands.relay(nodeId, target -> target.clientPort));
        }
    }

    /** The advertised client address of a node. It outlasts the node's processes, so that no command reaches another cluster there. */
    String clientAddress(int nodeId) {
        return Objects.requireNonNull(clientAddresses.get(nodeId));
    }

    /** The advertised Raft address of a node. Nothing listens there, because each node has a route for it. */
    static String addressOf(int nodeId) {
        return "127.0.0.1:" + nodeId;
    }

    /** @param isolated nodes whose bytes to and from all others are held */
    void set(boolean flaky, Set<Integer> isolated) {
        this.flaky = flaky;
        this.isolated = isolated;
    }

    boolean isSound() {
        return !flaky && isolated.isEmpty();
    }

    /** Connects a process. A clone reaches the others, but their connections lead to the original. */
    Interface attach(int nodeId, boolean clone) throws IOException {
        var attached = new Interface(nodeId, clone);
        for (int target = 1; target <= nodes; target++) {
            attached.routes.add(addressOf(target) + "=" + attached.relay(target, process -> process.raftPort));
        }
        if (!clone) {
            listening.put(nodeId, attached);
        }
        return attached;
    }

    @Override
    public void close() {
        commands.close();
    }

    /** The sockets of one process. */
    final class Interface implements AutoCloseable {
        private final int nodeId;
        private final boolean clone;
        private final int raftPort = TestPorts.next();
        private final int clientPort = TestPorts.next();
        private final List<String> routes = new ArrayList<>();
        private final Set<Closeable> sockets = ConcurrentHashMap.newKeySet();
        private volatile boolean closed;

        private Interface(int nodeId, boolean clone) {
            this.nodeId = nodeId;
            this.clone = clone;
        }

        int clientPort() {
            return clientPort;
        }

        Map<String, String> settings() {
            return Map.of(
                    "listen",
                    "127.0.0.1:" + clientPort,
                    "advertised",
                    clone ? "127.0.0.1:" + clientPort : clientAddress(nodeId),
                    "raft.listen",
                    "127.0.0.1:" + raftPort,
                    "raft.advertised",
                    addressOf(nodeId),
                    "peer.routes",
                    String.join(",", routes));
        }

        /** Returns an address that leads to a port of whichever process is that node. */
        private String relay(int target, ToIntFunction<Interface> port) throws IOException {
            var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
            sockets.add(listener);
            DaemonThreads.start("relay", () -> {
                // The port stays bound until the node has stopped, so that it cannot reach another cluster there.
                while (!listener.isClosed()) {
                    try {
                        connect(listener.accept(), listening.get(target), port);
                    } catch (IOException refused) {
                        // The caller sees the end of its connection.
                    }
                }
            });
            return "127.0.0.1:" + listener.getLocalPort();
        }

        private void connect(Socket from, @Nullable Interface target, ToIntFunction<Interface> port)
                throws IOException {
            from.setSoLinger(true, 0);
            if (closed || target == null) {
                from.close();
                return;
            }
            try {
                var to = new Socket(InetAddress.getLoopbackAddress(), port.applyAsInt(target));
                sockets.add(from);
                target.sockets.add(to);
                from.setSoLinger(false, 0);
                DaemonThreads.start("relay", () -> forward(from, to, target));
                DaemonThreads.start("relay", () -> forward(to, from, target));
            } catch (IOException e) {
                from.close();
                throw e;
            }
        }

        private void forward(Socket from, Socket to, Interface target) {
            var random = new Random(seeds.nextLong());
            byte[] buffer = new byte[8192];
            try (from;
                    to) {
                to.setTcpNoDelay(true);
                for (int read; (read = from.getInputStream().read(buffer)) >= 0; ) {
                    while (isolated.contains(nodeId) != isolated.contains(target.nodeId) && !closed) {
                        LockSupport.parkNanos(POLL_NANOS);
                    }
                    if (flaky) {
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(MAX_DELAY_MS)));
                    }
                    if (closed || target.closed) {
                        return;
                    }
                    boolean breaks = flaky && random.nextInt(READS_PER_BREAK) == 0;
                    to.getOutputStream().write(buffer, 0, breaks ? random.nextInt(read) : read);
                    if (breaks) {
                        return;
                    }
                }
            } catch (IOException ended) {
                // If one side closes, close the other too.
            } finally {
                sockets.removeAll(List.of(from, to));
                target.sockets.removeAll(List.of(from, to));
            }
        }

        /** Breaks all connections of the process, and refuses new ones. */
        void disconnect() {
            closed = true;
            listening.remove(nodeId, this);
            sockets.stream().filter(Socket.class::isInstance).forEach(Network::closeQuietly);
        }

        @Override
        public void close() {
            disconnect();
            sockets.forEach(Network::closeQuietly);
        }
    }

    private static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is of no more use anyway.
        }
    }
}
