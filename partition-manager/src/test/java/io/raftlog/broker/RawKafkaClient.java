package io.raftlog.broker;

import io.raftlog.model.NodeAddress;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.List;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.ResourceType;

/** A Kafka client that sends arbitrary requests and bytes. */
final class RawKafkaClient implements AutoCloseable {
    static final String TOPIC = "orders";
    private static final int TIMEOUT_MS = 30_000;

    private final Socket socket;
    final DataOutputStream out;
    final DataInputStream in;

    RawKafkaClient(NodeAddress address) throws IOException {
        this(new Socket(address.host(), address.port()));
    }

    RawKafkaClient(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MS);
        out = new DataOutputStream(socket.getOutputStream());
        in = new DataInputStream(socket.getInputStream());
    }

    AbstractResponse call(ApiKeys api, short version, ApiMessage request) throws IOException {
        send(api, version, 7, request);
        return receive(api, version, 7);
    }

    void send(ApiKeys api, short version, int correlationId, ApiMessage request) throws IOException {
        send(api, version, correlationId, bytes(request, version));
    }

    void send(ApiKeys api, short version, int correlationId, byte[] body) throws IOException {
        byte[] header = bytes(
                new RequestHeaderData()
                        .setRequestApiKey(api.id)
                        .setRequestApiVersion(version)
                        .setCorrelationId(correlationId)
                        .setClientId("test"),
                api.requestHeaderVersion(version));
        out.writeInt(header.length + body.length);
        out.write(header);
        out.write(body);
    }

    AbstractResponse receive(ApiKeys api, short version, int correlationId) throws IOException {
        byte[] response = new byte[in.readInt()];
        in.readFully(response);
        return AbstractResponse.parseResponse(
                ByteBuffer.wrap(response), new RequestHeader(api, version, "test", correlationId));
    }

    /** How long to wait for a response. */
    void setTimeout(int millis) throws IOException {
        socket.setSoTimeout(millis);
    }

    /** Whether the node closes the connection instead of responding. */
    boolean isClosed() throws IOException {
        try {
            return in.read() < 0;
        } catch (SocketException | SSLException reset) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    static byte[] bytes(Message message, short version) {
        var cache = new ObjectSerializationCache();
        ByteBuffer buffer = ByteBuffer.allocate(message.size(cache, version));
        message.write(new ByteBufferAccessor(buffer), cache, version);
        return buffer.array();
    }

    static MetadataRequestData metadata() {
        return new MetadataRequestData()
                .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(TOPIC)))
                .setAllowAutoTopicCreation(true);
    }

    /** Returns a realistic request for the most common APIs, and an empty request for the others. */
    static ApiMessage request(ApiKeys api) {
        return switch (api) {
            case METADATA -> metadata();
            case PRODUCE -> new ProduceRequestData().setAcks((short) 1);
            case FETCH ->
                new FetchRequestData()
                        .setMaxBytes(1_000)
                        .setTopics(List.of(new FetchRequestData.FetchTopic()
                                .setTopic(TOPIC)
                                .setPartitions(
                                        List.of(new FetchRequestData.FetchPartition().setPartitionMaxBytes(1_000)))));
            case LIST_OFFSETS ->
                new ListOffsetsRequestData()
                        .setTopics(List.of(new ListOffsetsRequestData.ListOffsetsTopic()
                                .setName(TOPIC)
                                .setPartitions(
                                        List.of(new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(-1)))));
            case FIND_COORDINATOR -> new FindCoordinatorRequestData().setKey("readers");
            case OFFSET_COMMIT ->
                new OffsetCommitRequestData()
                        .setGroupId("readers")
                        .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                                .setName(TOPIC)
                                .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()))));
            case OFFSET_FETCH ->
                new OffsetFetchRequestData()
                        .setGroupId("readers")
                        .setTopics(List.of(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                                .setName(TOPIC)
                                .setPartitionIndexes(List.of(0))));
            case DESCRIBE_ACLS ->
                new DescribeAclsRequestData()
                        .setResourceTypeFilter(ResourceType.ANY.code())
                        .setOperation(AclOperation.ANY.code())
                        .setPermissionType(AclPermissionType.ANY.code());
            default -> api.messageType.newRequest();
        };
    }
}
