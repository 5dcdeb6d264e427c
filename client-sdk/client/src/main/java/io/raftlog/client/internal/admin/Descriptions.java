package io.raftlog.client.internal.admin;

import io.raftlog.client.admin.Election;
import io.raftlog.client.admin.NodeNotice;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.QuarantinedReplica;
import io.raftlog.client.admin.RecoveryReport;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.client.admin.TransactionListing;
import io.raftlog.client.internal.routing.CachedCluster;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.protocol.v1.FollowerStatus;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.ListedTransaction;
import io.raftlog.protocol.v1.MetadataReplicaStatus;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.protocol.v1.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** Translates routing and protocol values to those of the admin API. */
public final class Descriptions {
    private Descriptions() {}

    /** Decodes an optional node id. The protocol uses 0 for none. */
    static OptionalInt nodeId(int id) {
        return id == 0 ? OptionalInt.empty() : OptionalInt.of(id);
    }

    static Optional<Instant> maintenanceUntil(NodeInfo node) {
        long untilMs = node.getMaintenanceUntilMs();
        return untilMs == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(untilMs));
    }

    static TopicDescription topic(
            CachedTopic view, Map<PartitionId, ReplicaStatus> leaders, List<NodeStatus> nodes, CachedCluster cluster) {
        Topic topic = topic(view, partition -> Optional.ofNullable(leaders.get(view.partitionId(partition))));
        return new TopicDescription(
                topic,
                topic.partitions().stream()
                        .map(partition -> {
                            PartitionId id = view.partitionId(partition.partition());
                            return new TopicDescription.Partition(
                                    partition, Optional.ofNullable(leaders.get(id)), quarantined(id, nodes));
                        })
                        .toList(),
                cluster.members().values().stream()
                        .filter(node -> !node.getRack().isEmpty())
                        .collect(Collectors.toMap(NodeInfo::getNodeId, NodeInfo::getRack)));
    }

    private static Map<Integer, String> quarantined(PartitionId partition, List<NodeStatus> nodes) {
        Map<Integer, String> reasons = new HashMap<>();
        for (NodeStatus node : nodes) {
            node.quarantined().stream()
                    .filter(replica -> replica.partition().equals(partition))
                    .forEach(replica -> reasons.put(node.nodeId(), replica.reason()));
        }
        return reasons;
    }

    static QuarantinedReplica quarantined(io.raftlog.protocol.v1.QuarantinedReplica replica, CachedCluster view) {
        PartitionId partition = ClientWire.decode(replica.getPartition());
        return new QuarantinedReplica(partition, nameOf(partition, view), replica.getReason());
    }

    private static Optional<TopicPartition> nameOf(PartitionId partition, CachedCluster view) {
        return Optional.ofNullable(view.topicsById().get(partition.topicId()))
                .map(topic -> new TopicPartition(topic.name(), partition.partition()));
    }

    static NodeNotice notice(Notice notice) {
        // A newer node may use error codes that this version does not know.
        ErrorCode code = ErrorCode.ofId(notice.getCode()).orElse(ErrorCode.INTERNAL);
        Severity current = notice.getWarning() ? Severity.WARNING : Severity.PROBLEM;
        return new NodeNotice(
                code, notice.getMessage(), notice.getHint(), notice.getOver() ? Severity.RESOLVED : current);
    }

    static ReplicaStatus replica(io.raftlog.protocol.v1.ReplicaStatus replica, CachedCluster view) {
        PartitionId partition = ClientWire.decode(replica.getPartition());
        return new ReplicaStatus(
                partition,
                nameOf(partition, view),
                replica.getLeader(),
                replica.getWritable(),
                nodeId(replica.getLeaderId()),
                replica.getLeaderEpoch(),
                replica.getLogStartOffset(),
                replica.getHighWatermark(),
                replica.getLogEndOffset(),
                replica.getSizeBytes(),
                followers(replica.getFollowersList()),
                replica.getRemoteBytes(),
                replica.getPendingUploadBytes());
    }

    private static List<ReplicaStatus.Follower> followers(List<FollowerStatus> followers) {
        return followers.stream()
                .map(follower -> new ReplicaStatus.Follower(
                        follower.getNodeId(),
                        follower.getEntriesBehind(),
                        Duration.ofMillis(follower.getLastContactMs()),
                        follower.getInSync()))
                .toList();
    }

    private static NodeStatus.MetadataReplica metadataReplica(MetadataReplicaStatus replica) {
        return new NodeStatus.MetadataReplica(
                nodeId(replica.getLeaderId()),
                replica.getTerm(),
                replica.getCommitIndex(),
                followers(replica.getFollowersList()));
    }

    private static Election election(io.raftlog.protocol.v1.Election election, int winner, CachedCluster view) {
        Optional<PartitionId> partition =
                election.hasPartition() ? Optional.of(ClientWire.decode(election.getPartition())) : Optional.empty();
        Election.Cause cause = switch (election.getCause()) {
            case FAILOVER -> Election.Cause.FAILOVER;
            case TRANSFER -> Election.Cause.TRANSFER;
            case STARTUP -> Election.Cause.STARTUP;
            case TIMEOUT, UNRECOGNIZED -> Election.Cause.TIMEOUT;
        };
        return new Election(
                partition,
                partition.flatMap(id -> nameOf(id, view)),
                election.getTerm(),
                Instant.ofEpochMilli(election.getTimeMs()),
                cause,
                winner,
                nodeId(election.getFormerLeaderId()),
                cause == Election.Cause.FAILOVER
                        ? Optional.of(Duration.ofMillis(election.getSilenceMs()))
                        : Optional.empty());
    }

    static Topic topic(CachedTopic topic) {
        return topic(topic, partition -> Optional.empty());
    }

    private static Topic topic(CachedTopic topic, IntFunction<Optional<ReplicaStatus>> leaderOf) {
        TopicInfo info = topic.info();
        return new Topic(
                info.getName(),
                topic.id(),
                info.getReplicationFactor(),
                info.getPartitionsList().stream()
                        .map(partition -> partition(partition, leaderOf.apply(partition.getPartition())))
                        .toList(),
                info.getConfigsMap(),
                info.getEffectiveConfigsMap(),
                info.getCreatedAtMs() == 0
                        ? Optional.empty()
                        : Optional.of(Instant.ofEpochMilli(info.getCreatedAtMs())));
    }

    /** The metadata comes from one node, which may have been cut off. A leader's own status wins, unless it is older. */
    private static Topic.Partition partition(PartitionInfo info, Optional<ReplicaStatus> leader) {
        Optional<ReplicaStatus> current = leader.filter(status -> status.leaderEpoch() >= info.getLeaderEpoch());
        return new Topic.Partition(
                info.getPartition(),
                current.map(ReplicaStatus::leaderId).orElse(nodeId(info.getLeaderId())),
                current.map(ReplicaStatus::leaderEpoch).orElse(info.getLeaderEpoch()),
                info.getReplicasList());
    }

    static NodeStatus node(GetNodeStatusResponse node, CachedCluster view) {
        return new NodeStatus(
                node.getNodeId(),
                node.getClusterId(),
                node.getVersion(),
                Duration.ofMillis(node.getUptimeMs()),
                node.getPid(),
                node.getReady(),
                nodeId(node.getMetadataLeaderId()),
                node.getReplicasList().stream()
                        .map(replica -> replica(replica, view))
                        .toList(),
                node.getNoticesList().stream().map(Descriptions::notice).toList(),
                node.getPeersList().stream()
                        .map(peer -> new NodeStatus.Peer(
                                peer.getNodeId(),
                                peer.getSuspected(),
                                Duration.ofMillis(peer.getHeartbeatAgeMs()),
                                peer.getReason()))
                        .toList(),
                node.getQuarantinedList().stream()
                        .map(replica -> quarantined(replica, view))
                        .toList(),
                node.getClusterLevel(),
                node.getNewestLevel(),
                node.getMaxHeapBytes(),
                node.getJavaVersion(),
                node.getMetadataVersion(),
                node.hasMetadataReplica() ? Optional.of(metadataReplica(node.getMetadataReplica())) : Optional.empty(),
                node.getElectionsList().stream()
                        .map(election -> election(election, node.getNodeId(), view))
                        .toList(),
                new NodeStatus.Disk(node.getDiskFreeBytes(), node.getDiskTotalBytes()));
    }

    static TransactionListing transaction(ListedTransaction wire) {
        return new TransactionListing(
                wire.getTransaction().getTransactionalId(),
                wire.getTransaction().getProducerId(),
                wire.getTransaction().getProducerEpoch(),
                switch (wire.getState()) {
                    case COMMITTING -> TransactionListing.State.COMMITTING;
                    case ABORTING -> TransactionListing.State.ABORTING;
                    case OPEN, STATE_UNSPECIFIED, UNRECOGNIZED -> TransactionListing.State.OPEN;
                },
                wire.getGroupId().isEmpty()
                        ? Optional.empty()
                        : Optional.of(new TransactionListing.Member(
                                wire.getGroupId(),
                                ByteStrings.uuid(wire.getMemberId()).toString())),
                Instant.ofEpochMilli(wire.getStartedAtMs()),
                Duration.ofMillis(wire.getAgeMs()),
                Duration.ofMillis(wire.getTimeoutMs()),
                wire.getPartitionsList().stream()
                        .flatMap(topic -> topic.getPartitionsList().stream()
                                .map(partition -> new TopicPartition(topic.getName(), partition)))
                        .toList());
    }

    public static RecoveryReport recovery(RecoverResponse response) {
        return new RecoveryReport(
                response.getClusterId(),
                response.getPlanId(),
                response.getSurvivorsList(),
                response.getLostNodesList(),
                nodeId(response.getMetadataNodeId()),
                response.getPartitionsList().stream()
                        .map(partition -> new RecoveryReport.Partition(
                                new TopicPartition(partition.getTopic(), partition.getPartition()),
                                partition.getNodeId(),
                                partition.getHighWatermark(),
                                partition.getEndOffset(),
                                partition.getEmpty()))
                        .toList(),
                response.getPartitionCount(),
                response.getAbandonedList().stream()
                        .map(replica -> new RecoveryReport.AbandonedReplica(
                                replica.getNodeId(), replica.getPartition(), replica.getDirectory()))
                        .toList());
    }
}
