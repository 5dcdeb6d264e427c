package io.raftlog.tier;

import io.raftlog.protocol.DefaultPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * Loopback ports for tests that must name a port before they bind it, or that restart a node on its port.
 *
 * <p>Test JVMs run concurrently, so a port that is free now may belong to a stopped node of another JVM. Each JVM
 * therefore owns a block of ports, and locks it by listening on its first port. The blocks lie below the ephemeral
 * ports, and below those that {@code raftlog demo} and the JUnit extension choose. Thread-safe.
 */
public final class TestPorts {
    private static final int MIN_PORT = 10_000;
    private static final int BLOCKS = 8;
    private static final int SINGLE_PORTS = 400;
    private static final int CLUSTERS = 3;

    /** From the first Kafka port of a local cluster with 20 nodes to its last Raft port. */
    private static final int CLUSTER_PORTS = DefaultPorts.RAFT - DefaultPorts.KAFKA + 20;

    private static final int BLOCK_PORTS = 1 + SINGLE_PORTS + CLUSTERS * CLUSTER_PORTS;
    private static final ServerSocket LOCK = lockBlock();

    private static int singlePorts;
    private static int clusters;

    private TestPorts() {}

    /** Returns a free port. It is not returned again before all the others have been. */
    public static synchronized int next() {
        for (int attempt = 0; attempt < SINGLE_PORTS; attempt++) {
            try (ServerSocket socket = listen(LOCK.getLocalPort() + 1 + (singlePorts++ % SINGLE_PORTS))) {
                return socket.getLocalPort();
            } catch (IOException inUse) {
                // Try the next port.
            }
        }
        throw new IllegalStateException("the " + SINGLE_PORTS + " ports above " + LOCK.getLocalPort() + " are in use");
    }

    /** Returns the first client port of a local cluster. Any {@value #CLUSTERS} consecutive clusters share no port. */
    public static synchronized int nextCluster() {
        int firstKafkaPort = LOCK.getLocalPort() + 1 + SINGLE_PORTS + (clusters++ % CLUSTERS) * CLUSTER_PORTS;
        return firstKafkaPort + DefaultPorts.CLIENT - DefaultPorts.KAFKA;
    }

    private static ServerSocket lockBlock() {
        for (int block = 0; block < BLOCKS; block++) {
            try {
                return listen(MIN_PORT + block * BLOCK_PORTS);
            } catch (IOException inUse) {
                // Another JVM owns this block.
            }
        }
        throw new IllegalStateException(
                "all blocks of ports are locked; run at most " + BLOCKS + " test JVMs at a time");
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
