package io.raftlog.broker.listener.kafka;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.peer.v1.MetadataQuorum;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AddRaftVoterRequest;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.RemoveRaftVoterRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.UnregisterControllerRequest;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeQuorum, with the metadata group as Kafka's controller quorum (KIP-595, KIP-836). Without this
 * request, management UIs assume that the cluster uses ZooKeeper.
 *
 * <p>Thread-safe.
 */
final class QuorumRequests {
    private static final long UNKNOWN = -1;
    private static final short FIRST_VERSION_WITH_NODES = 2;

    private final KafkaBackend backend;
    private final InstantSource clock;

    QuorumRequests(KafkaBackend backend, InstantSource clock) {
        this.backend = backend;
        this.clock = clock;
    }

    void serveIn(KafkaApis apis) {
        apis.<DescribeQuorumRequest>serve(
                ApiKeys.DESCRIBE_QUORUM, (context, request) -> describe(request.data(), request.version()));
        apis.<AddRaftVoterRequest>serve(
                ApiKeys.ADD_RAFT_VOTER,
                (context, request) -> refuseChange(request, request.data().clusterId()));
        apis.<RemoveRaftVoterRequest>serve(
                ApiKeys.REMOVE_RAFT_VOTER,
                (context, request) -> refuseChange(request, request.data().clusterId()));
        apis.serve(ApiKeys.UNREGISTER_CONTROLLER, this::unregister);
    }

    private CompletableFuture<ApiMessage> unregister(RequestContext context, UnregisterControllerRequest request) {
        int id = request.data().controllerId();
        return backend.metadata().image().node(id).isPresent()
                ? refuseChange(request, null)
                : CompletableFuture.completedFuture(request.getErrorResponse(
                                Errors.CONTROLLER_ID_NOT_REGISTERED.exception("the cluster has no node " + id))
                        .data());
    }

    private CompletableFuture<ApiMessage> refuseChange(AbstractRequest request, @Nullable String clusterId) {
        String own = backend.config().clusterId();
        ApiException error = clusterId == null || clusterId.equals(own)
                ? Errors.UNSUPPORTED_VERSION.exception(
                        "the cluster chooses its voters by itself (to replace one: raftlog node drain)")
                : Errors.INCONSISTENT_CLUSTER_ID.exception("the id of this cluster is " + own);
        return CompletableFuture.completedFuture(request.getErrorResponse(error).data());
    }

    private CompletableFuture<DescribeQuorumResponseData> describe(DescribeQuorumRequestData request, short version) {
        if (!namesTheMetadataLog(request)) {
            return CompletableFuture.completedFuture(
                    DescribeQuorumRequest.getPartitionLevelErrorResponse(request, Errors.UNKNOWN_TOPIC_OR_PARTITION));
        }
        return backend.handlers()
                .quorum()
                .handle()
                .thenApply(quorum -> quorum.map(known -> toResponse(known, version))
                        .orElseGet(() -> DescribeQuorumRequest.getPartitionLevelErrorResponse(
                                request, Errors.NOT_LEADER_OR_FOLLOWER)));
    }

    private static boolean namesTheMetadataLog(DescribeQuorumRequestData request) {
        return request.topics()
                .equals(DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION)
                        .topics());
    }

    private DescribeQuorumResponseData toResponse(MetadataQuorum quorum, short version) {
        MetadataImage image = backend.metadata().image();
        var response = new DescribeQuorumResponseData();
        var partition = new PartitionData()
                .setLeaderId(quorum.getLeaderId())
                .setLeaderEpoch(Math.toIntExact(quorum.getTerm()))
                .setHighWatermark(quorum.getHighWatermark());
        for (MetadataQuorum.Replica replica : quorum.getReplicasList()) {
            long lastContactMs = clock.millis() - replica.getMsSinceLastContact();
            var state = new ReplicaState()
                    .setReplicaId(replica.getNodeId())
                    .setLogEndOffset(Math.max(0, quorum.getHighWatermark() - replica.getLag()))
                    .setLastFetchTimestamp(lastContactMs)
                    .setLastCaughtUpTimestamp(replica.getLag() == 0 ? lastContactMs : UNKNOWN);
            (replica.getVoter() ? partition.currentVoters() : partition.observers()).add(state);
            image.node(replica.getNodeId())
                    .filter(node -> version >= FIRST_VERSION_WITH_NODES)
                    .ifPresent(node -> {
                        state.setReplicaDirectoryId(KafkaBackend.uuid(node.directoryId()));
                        response.nodes().add(node(node));
                    });
        }
        return response.setTopics(List.of(
                new TopicData().setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME).setPartitions(List.of(partition))));
    }

    private static Node node(RegisteredNode registered) {
        var node = new Node().setNodeId(registered.nodeId());
        node.listeners()
                .add(new Listener()
                        .setName("RAFT")
                        .setHost(registered.raftAddress().host())
                        .setPort(registered.raftAddress().port()));
        return node;
    }
}
