package io.raftlog.broker.listener.kafka;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;

/** Finds out which node serves a Kafka port. */
public final class KafkaProbe {
    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    private KafkaProbe() {}

    /**
     * Checks that the socket is connected to the expected node. Returns empty if it is, and otherwise a description of
     * the server that responded. Blocks.
     *
     * @param timeout the timeout of each read
     * @throws IOException if there is no valid response
     */
    public static Optional<String> mismatch(Socket socket, String clusterId, int nodeId, Duration timeout)
            throws IOException {
        socket.setSoTimeout((int) timeout.toMillis());
        socket.setTcpNoDelay(true);
        try {
            var cluster = (DescribeClusterResponse)
                    call(socket, new DescribeClusterRequest(new DescribeClusterRequestData(), (short) 0));
            if (!cluster.data().clusterId().equals(clusterId)) {
                return Optional.of("a broker of " + cluster.data().clusterId() + " responds there");
            }
            // No Kafka response names its sender. Ask for the expected node's configs instead, because every other
            // broker refuses that request.
            var broker = new DescribeConfigsResource()
                    .setResourceType(ConfigResource.Type.BROKER.id())
                    .setResourceName(String.valueOf(nodeId))
                    .setConfigurationKeys(List.of("node.id"));
            var configs = (DescribeConfigsResponse) call(
                    socket,
                    new DescribeConfigsRequest(
                            new DescribeConfigsRequestData().setResources(List.of(broker)), (short) 4));
            var result = configs.data().results().get(0);
            return result.errorCode() == Errors.INVALID_REQUEST.code()
                    ? Optional.of("another node responds there: " + result.errorMessage())
                    : Optional.empty();
        } catch (EOFException | RuntimeException e) {
            throw new IOException("no valid response in Kafka's protocol", e);
        }
    }

    private static AbstractResponse call(Socket socket, AbstractRequest request) throws IOException {
        var header = new RequestHeader(request.apiKey(), request.version(), "raftlog-address-check", 0);
        byte[] bytes = Utils.toArray(request.serializeWithHeader(header));
        socket.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES + bytes.length)
                        .putInt(bytes.length)
                        .put(bytes)
                        .array());
        var in = new DataInputStream(socket.getInputStream());
        int length = in.readInt();
        if (length < 0 || length > MAX_RESPONSE_BYTES) {
            throw new IOException("no valid response in Kafka's protocol");
        }
        byte[] response = new byte[length];
        in.readFully(response);
        return AbstractResponse.parseResponse(ByteBuffer.wrap(response), header);
    }
}
