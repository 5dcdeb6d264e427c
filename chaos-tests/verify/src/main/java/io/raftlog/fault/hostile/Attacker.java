package io.raftlog.fault.hostile;

import com.sun.management.UnixOperatingSystemMXBean;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.raftlog.model.NodeAddress;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one attack. Writes never block, because a node may stop reading from a connection.
 *
 * <p>Confined to one thread.
 */
final class Attacker implements Closeable {
    /** {@link #flush} gives up if the node accepts no bytes for this long. */
    private static final Duration STALL_TIMEOUT = Duration.ofMillis(500);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(2);
    private static final int CHUNK_BYTES = 256 << 10;
    private static final int UNREAD_BUFFER_BYTES = 4 << 10;
    /**
     * The number of source addresses on the loopback interface. The first is the default address, which the
     * well-behaved clients use too.
     */
    private static final int SOURCE_ADDRESSES = 3;

    /** The limit on the connections of one step with TLS, where each handshake takes milliseconds of CPU time. */
    private static final int MAX_TLS_CONNECTIONS = 100;

    private final Target target;
    private final Transport transport;
    private final Bystander bystander;
    private final List<Connection> connections = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final List<Future<?>> calls = new ArrayList<>();
    private final long maxConnections = freeFiles() / 2;

    private static final class Connection {
        final NodeAddress port;
        final ByteChannel socket;
        final ByteBuffer unsent;
        final ByteBuffer responseLength = ByteBuffer.allocate(Integer.BYTES);

        @Nullable
        ByteBuffer response;

        boolean awaitsResponse;

        boolean closedByNode;

        Connection(NodeAddress port, ByteChannel socket, byte[] bytes, boolean awaitsResponse) {
            this.port = port;
            this.socket = socket;
            this.unsent = ByteBuffer.wrap(bytes);
            this.awaitsResponse = awaitsResponse;
        }

        /** Writes and reads as much as possible without blocking. Returns whether any bytes were sent. */
        boolean advance() {
            if (closedByNode) {
                return false;
            }
            try {
                int sent = unsent.hasRemaining() || socket instanceof TlsChannel
                        ? socket.write(unsent.slice(unsent.position(), Math.min(unsent.remaining(), CHUNK_BYTES)))
                        : 0;
                unsent.position(unsent.position() + sent);
                awaitsResponse = awaitsResponse && !readResponse();
                return sent > 0;
            } catch (IOException e) {
                closedByNode = true;
                unsent.position(unsent.limit());
                awaitsResponse = false;
                return false;
            }
        }

        /** Reads more of the node's first response frame. Returns whether the frame is complete. */
        private boolean readResponse() throws IOException {
            if (response == null && fill(responseLength)) {
                response = ByteBuffer.allocate(responseLength.getInt(0));
            }
            return response != null && fill(response);
        }

        private boolean fill(ByteBuffer buffer) throws IOException {
            if (socket.read(buffer) < 0) {
                throw new EOFException();
            }
            return !buffer.hasRemaining();
        }
    }

    Attacker(Target target, Transport transport, Bystander bystander) {
        this.transport = transport;
        this.bystander = bystander;
        this.target = target;
    }

    /**
     * Sends a complete request on each of {@code count} new connections to the Kafka or the Raft port. On each
     * connection, the node must either respond or disconnect.
     */
    void request(NodeAddress port, int count, byte[] request) throws IOException {
        open(port, count, request, true);
    }

    /** Sends the bytes on each of several new connections, which then stay open and are never read. */
    void stall(NodeAddress port, int count, byte[] bytes) throws IOException {
        open(port, count, bytes, false);
    }

    /** Starts a gRPC call on a new connection. The node must end the call, with any status. */
    <Q> void call(MethodDescriptor<Q, ?> method, Q message, CallOptions options) {
        ManagedChannel channel = transport.grpc(target.grpc()).build();
        channels.add(channel);
        calls.add(ClientCalls.futureUnaryCall(channel.newCall(method, options), message));
    }

    private void open(NodeAddress port, int count, byte[] bytes, boolean awaitsResponse) throws IOException {
        int limit = transport.isEncrypted() ? Math.min(count, MAX_TLS_CONNECTIONS) : count;
        for (int i = 0; i < limit && connections.size() < maxConnections; i++) {
            var connection =
                    new Connection(port, connect(port, i % SOURCE_ADDRESSES, awaitsResponse), bytes, awaitsResponse);
            connections.add(connection);
            connection.advance();
        }
    }

    /** Returns a non-blocking channel, which is closed if the node has refused the connection. */
    private ByteChannel connect(NodeAddress port, int source, boolean reads) throws IOException {
        var address = new InetSocketAddress(port.host(), port.port());
        SocketChannel socket = SocketChannel.open();
        try {
            // Close with a TCP reset to avoid TIME_WAIT. Thousands of sockets in that state would exhaust the ephemeral
            // ports.
            socket.setOption(StandardSocketOptions.SO_LINGER, 0);
            if (!reads) {
                // Keep the receive buffer small, so that unread responses pile up in the node and not in the attacker's
                // socket.
                socket.setOption(StandardSocketOptions.SO_RCVBUF, UNREAD_BUFFER_BYTES);
            }
            if (address.getAddress().isLoopbackAddress()) {
                bind(socket, source);
            }
            try {
                socket.socket().connect(address, (int) Victim.TIMEOUT.toMillis());
            } catch (SocketException refused) {
                // The node is allowed to refuse an attacker's connection. Bystander checks that well-behaved clients
                // are still served.
                socket.close();
                return socket;
            }
            socket.configureBlocking(false);
            return transport.over(socket, port, port.equals(target.grpc()));
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private static void bind(SocketChannel socket, int source) throws IOException {
        try {
            socket.bind(source == 0 ? null : new InetSocketAddress("127.0.0." + (1 + source), 0));
        } catch (BindException e) {
            // Fall back to the default address, because macOS has only one loopback address.
            socket.bind(null);
        }
    }

    private static long freeFiles() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount() - system.getOpenFileDescriptorCount()
                : Long.MAX_VALUE;
    }

    /** Blocks until all bytes are sent, or the node has stopped reading them. */
    private void flush() {
        long progressNanos = System.nanoTime();
        while (connections.stream().anyMatch(connection -> connection.unsent.hasRemaining())
                && System.nanoTime() - progressNanos < STALL_TIMEOUT.toNanos()) {
            if (advance()) {
                progressNanos = System.nanoTime();
            }
        }
    }

    /**
     * Runs the {@link Bystander}'s requests while the node works on the attack's requests. Then blocks until the node
     * has answered each request of the attack or closed its connection. Any progress restarts the timeout, which allows
     * for slow machines.
     */
    void awaitResponses() throws IOException {
        flush();
        bystander.call();
        long progressNanos = System.nanoTime();
        for (long before = unanswered(); before > 0; ) {
            boolean sent = advance();
            long after = unanswered();
            if (sent || after < before) {
                progressNanos = System.nanoTime();
            } else if (System.nanoTime() - progressNanos > Victim.TIMEOUT.toNanos()) {
                throw new IOException(after + " requests got neither a response nor a closed connection in "
                        + Victim.TIMEOUT.toSeconds() + " s");
            }
            before = after;
        }
    }

    private long unanswered() {
        return connections.stream()
                        .filter(connection -> connection.awaitsResponse)
                        .count()
                + calls.stream().filter(call -> !call.isDone()).count();
    }

    /** Returns the responses that have arrived on the Kafka port, in the order of their requests. */
    List<AbstractResponse> kafkaResponses() {
        List<AbstractResponse> responses = new ArrayList<>();
        for (Connection connection : connections) {
            ByteBuffer response = connection.response;
            if (connection.port.equals(target.kafka()) && response != null && !response.hasRemaining()) {
                responses.add(KafkaFrames.response(
                        connection.unsent.array(), response.duplicate().flip()));
            }
        }
        return responses;
    }

    private boolean advance() {
        boolean sent = false;
        for (Connection connection : connections) {
            sent |= connection.advance();
        }
        if (!sent) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        return sent;
    }

    @Override
    public void close() throws IOException {
        channels.forEach(ManagedChannel::shutdownNow);
        for (Connection connection : connections) {
            connection.socket.close();
        }
    }
}
