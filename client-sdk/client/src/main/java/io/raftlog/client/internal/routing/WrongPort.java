package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.DefaultPorts;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Explains why a bootstrap address accepts connections but does not speak gRPC. It probes the port for HTTP and for
 * Kafka's protocol, and looks for a client port on the same host. The client only suggests that port in the hint and
 * does not switch to it, because the port may belong to another cluster.
 */
final class WrongPort {
    private static final byte[] HTTP_REQUEST = "GET /health/live HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] HTTP_RESPONSE = "HTTP".getBytes(StandardCharsets.US_ASCII);
    /** Kafka's ApiVersions request, version 0: length, API key, version, correlation id and an empty client id. */
    private static final byte[] KAFKA_REQUEST =
            HexFormat.of().parseHex("0000000a" + "0012" + "0000" + "726c6f67" + "0000");
    /** The correlation id of {@link #KAFKA_REQUEST}. A Kafka response repeats it after its 4-byte length. */
    private static final byte[] KAFKA_RESPONSE = HexFormat.of().parseHex("726c6f67");

    private static final int MAX_PORT = 65_535;

    private WrongPort() {}

    /**
     * Probes the port, and returns a failure that names its protocol; empty if the protocol is not recognized. This
     * method blocks.
     *
     * @param timeout the timeout of each connection attempt and each read
     * @param clusterAt returns the cluster id of the node that responds at an address, if one does
     */
    static Optional<Failure> diagnose(
            NodeAddress given, Duration timeout, Function<NodeAddress, Optional<String>> clusterAt) {
        if (responds(given, HTTP_REQUEST, 0, HTTP_RESPONSE, timeout)) {
            return Optional.of(failure(
                    given + " is an HTTP port",
                    clientPort(given, clusterAt, sibling(given, DefaultPorts.HTTP), DefaultPorts.CLIENT)));
        }
        if (responds(given, KAFKA_REQUEST, Integer.BYTES, KAFKA_RESPONSE, timeout)) {
            return Optional.of(failure(
                    given + " is a port for Kafka clients",
                    clientPort(given, clusterAt, sibling(given, DefaultPorts.KAFKA), DefaultPorts.CLIENT)));
        }
        // The Raft port closes the connection without a response if it receives another protocol. A proxy whose node is
        // down behaves the same way. To tell them apart, report a Raft port only if a node responds at the
        // corresponding client port.
        return clientPort(given, clusterAt, sibling(given, DefaultPorts.RAFT))
                .map(found -> failure(
                        given + " closes the connection without a response, as the Raft port of a node does",
                        Optional.of(found)));
    }

    private static Failure failure(String what, Optional<String> clientPort) {
        return Failure.of(
                ErrorCode.UNREACHABLE,
                what + "; raftlog's commands and its SDK need the client port",
                clientPort.orElse(
                        "use the port of the node's setting listen, which is " + DefaultPorts.CLIENT + " by default"));
    }

    /**
     * Guesses the node's client port. The guess assumes that all of the node's ports are shifted from their defaults by
     * the same amount. {@code defaultPort} is the default for the kind of port that was given.
     */
    private static int sibling(NodeAddress given, int defaultPort) {
        return DefaultPorts.CLIENT + given.port() - defaultPort;
    }

    /** Tries the candidate ports in order, and returns a hint that names the first port on which a node responds. */
    private static Optional<String> clientPort(
            NodeAddress given, Function<NodeAddress, Optional<String>> clusterAt, int... candidates) {
        return IntStream.of(candidates)
                .distinct()
                .filter(port -> port > 0 && port <= MAX_PORT && port != given.port())
                .mapToObj(port -> new NodeAddress(given.host(), port))
                .flatMap(address -> clusterAt
                        .apply(address)
                        .map(cluster -> "use " + address + ", where a node of the cluster " + cluster + " responds")
                        .stream())
                .findFirst();
    }

    /** Sends the request, and returns whether the response contains the expected bytes at the given position. */
    private static boolean responds(
            NodeAddress address, byte[] request, int position, byte[] expected, Duration timeout) {
        int timeoutMs = (int) Math.max(1, timeout.toMillis());
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(address.host(), address.port()), timeoutMs);
            socket.setSoTimeout(timeoutMs);
            socket.getOutputStream().write(request);
            socket.getInputStream().skipNBytes(position);
            return Arrays.equals(socket.getInputStream().readNBytes(expected.length), expected);
        } catch (IOException otherProtocol) {
            return false;
        }
    }
}
