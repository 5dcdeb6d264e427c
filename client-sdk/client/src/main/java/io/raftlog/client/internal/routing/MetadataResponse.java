package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.TopicInfo;
import java.util.Optional;

/**
 * One node's response about the cluster metadata.
 *
 * <p>Immutable.
 *
 * @param fromMetadataLeader whether the node leads the metadata group, in which case its metadata is not stale
 * @param refusal the node's error for the requested topic, if there is one
 */
record MetadataResponse(CachedCluster view, boolean fromMetadataLeader, Optional<Failure> refusal) {
    /**
     * Decodes a response.
     *
     * @throws CallFailedException if the response is invalid; the node is then treated as unreachable
     */
    static MetadataResponse of(NodeAddress node, GetMetadataResponse response) {
        try {
            return new MetadataResponse(
                    ClientWire.decode(response),
                    response.getNodeId() == response.getMetadataLeaderId(),
                    response.getTopicsList().stream()
                            .filter(TopicInfo::hasError)
                            .map(topic -> Failure.of(topic.getError()))
                            .findFirst());
        } catch (IllegalArgumentException e) {
            throw new CallFailedException(Failure.of(
                    ErrorCode.INTERNAL, "node at " + node + " sent invalid cluster metadata: " + e.getMessage()));
        }
    }
}
