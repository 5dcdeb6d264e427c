package io.raftlog.client.internal.routing;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.ListOffsetsPartition;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.NodeInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Translates between protocol messages and the client's types. Contains no other logic. */
public final class ClientWire {
    private ClientWire() {}

    public static io.raftlog.protocol.v1.PartitionId encode(PartitionId partition) {
        return io.raftlog.protocol.v1.PartitionId.newBuilder()
                .setTopicId(ByteStrings.of(partition.topicId()))
                .setPartition(partition.partition())
                .build();
    }

    public static PartitionId decode(io.raftlog.protocol.v1.PartitionId partition) {
        return new PartitionId(ByteStrings.uuid(partition.getTopicId()), partition.getPartition());
    }

    public static Failure decode(io.raftlog.protocol.v1.Error error) {
        return Failure.of(error);
    }

    /**
     * Returns the address of a node.
     *
     * @throws IllegalArgumentException if the host or the port is invalid
     */
    public static NodeAddress address(String host, int port) {
        return new NodeAddress(host, port).requireDialable();
    }

    static CachedCluster decode(GetMetadataResponse response) {
        return CachedCluster.of(
                response.getClusterId(),
                response.getMetadataLeaderId(),
                response.getMetadataVersion(),
                addresses(response.getNodesList()),
                addresses(response.getAwaitedNodesList()),
                response.getTopicsList().stream()
                        .filter(topic -> !topic.hasError())
                        .map(CachedTopic::of)
                        .toList(),
                response.getNodesList().stream()
                        .collect(Collectors.toMap(NodeInfo::getNodeId, node -> node, (first, repeated) -> repeated)));
    }

    private static Map<Integer, NodeAddress> addresses(List<NodeInfo> nodes) {
        Map<Integer, NodeAddress> addresses = new HashMap<>();
        for (NodeInfo node : nodes) {
            addresses.put(node.getNodeId(), address(node.getHost(), node.getPort()));
        }
        return addresses;
    }

    /** Throws {@link CallFailedException} if the response has an {@code error} field that is set. */
    public static void checkError(Message response) {
        FieldDescriptor field = response.getDescriptorForType().findFieldByName("error");
        if (field != null && response.hasField(field)) {
            throw new CallFailedException(Failure.of((io.raftlog.protocol.v1.Error) response.getField(field)));
        }
    }

    static ListOffsetsRequest encode(PartitionId partition, OffsetQuery query) {
        ListOffsetsPartition.Builder request = ListOffsetsPartition.newBuilder().setPartition(encode(partition));
        switch (query) {
            case OffsetQuery.Earliest _ -> request.setEarliest(true);
            case OffsetQuery.Latest _ -> request.setLatest(true);
            case OffsetQuery.HighWatermark _ -> request.setHighWatermark(true);
            case OffsetQuery.AtTime at -> request.setTimestamp(at.timestampMs());
        }
        return ListOffsetsRequest.newBuilder().addPartitions(request).build();
    }
}
