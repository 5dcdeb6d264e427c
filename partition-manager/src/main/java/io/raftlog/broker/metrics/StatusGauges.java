package io.raftlog.broker.metrics;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.Tags;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PeerStatus;
import io.raftlog.protocol.v1.ReplicaMove;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.protocol.v1.TopicInfo;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Sets the gauges that are derived from the node status, which {@code raftlog cluster health} also uses. */
final class StatusGauges {

    private StatusGauges() {}

    static void ofNode(Gauges gauges, GetNodeStatusResponse status) {
        gauges.set("raftlog.node.ready", "Whether this node is ready for clients", status.getReady() ? 1 : 0);
        gauges.set(
                "raftlog.build.info",
                "Always 1; the labels show the raftlog and Java versions",
                Map.of(Tags.of("version", status.getVersion(), "java", System.getProperty("java.version")), 1));
        gauges.set(
                "raftlog.node.notices",
                "Notices that need an operator's attention, by error code",
                status.getNoticesList().stream()
                        .filter(notice -> !notice.getOver() && !notice.getWarning())
                        .collect(Collectors.groupingBy(
                                notice -> Tags.of(
                                        "code",
                                        ErrorCode.ofId(notice.getCode())
                                                .orElseThrow()
                                                .label()),
                                Collectors.counting())));
        gauges.set(
                "raftlog.remote.unavailable",
                "Whether this node cannot use the bucket of its tiered topics, or objects in it",
                status.getNoticesList().stream()
                                .anyMatch(notice -> notice.getCode() == ErrorCode.BUCKET_UNAVAILABLE.id())
                        ? 1
                        : 0);
        gauges.set(
                "raftlog.metadata.leader",
                "Whether this node leads the metadata group",
                status.getMetadataLeaderId() == status.getNodeId() ? 1 : 0);
        long leaders = status.getReplicasList().stream()
                .filter(replica -> replica.getLeader())
                .count();
        gauges.set(
                "raftlog.replicas",
                "Replicas on this node",
                Map.of(
                        Tags.of("role", "leader"),
                        leaders,
                        Tags.of("role", "follower"),
                        status.getReplicasList().size() - leaders));
        gauges.set(
                "raftlog.replicas.quarantined",
                "Damaged replicas on this node that are not opened",
                status.getQuarantinedCount());
        gauges.set(
                "raftlog.peer.silence.seconds",
                "Time since the last heartbeat of another node",
                status.getPeersList().stream()
                        .collect(Collectors.toMap(
                                peer -> Tags.of("peer", Integer.toString(peer.getNodeId())),
                                peer -> peer.getHeartbeatAgeMs() / 1e3)));
    }

    /** @param cluster this node's view of the cluster */
    static void ofCluster(Gauges gauges, GetNodeStatusResponse status, GetMetadataResponse cluster) {
        Map<NodeInfo.State, Long> states = cluster.getNodesList().stream()
                .collect(Collectors.groupingBy(NodeInfo::getState, Collectors.counting()));
        gauges.set(
                "raftlog.nodes",
                "Registered nodes of the cluster, running or not, by membership state",
                Arrays.stream(NodeInfo.State.values())
                        .filter(state -> state != NodeInfo.State.UNRECOGNIZED)
                        .collect(Collectors.toMap(
                                state -> Tags.of("state", state.name().toLowerCase(Locale.ROOT)),
                                state -> states.getOrDefault(state, 0L))));
        gauges.set(
                "raftlog.partitions.replica.missing",
                "Partitions led by this node that have a replica that is missing or out of sync",
                underReplicated(status, cluster));
        boolean leadsMetadata = status.getMetadataLeaderId() == status.getNodeId();
        gauges.set(
                "raftlog.partitions.without.leader",
                "Partitions without a leader; reported by the leader of the metadata group",
                leadsMetadata ? Map.of(Tags.empty(), leaderless(cluster)) : Map.of());
        gauges.set(
                "raftlog.moves",
                "Replica moves that are queued or in progress, by reason; reported by the leader of the metadata group",
                leadsMetadata ? moves(cluster) : Map.of());
        gauges.set(
                "raftlog.moves.paused",
                "Whether an operator has paused replica moves",
                cluster.getMovesPaused() ? 1 : 0);
        gauges.set(
                "raftlog.topic.size.bytes",
                "Bytes of a topic's replicas on this node",
                sizes(status, cluster, ReplicaStatus::getSizeBytes, replica -> true));
        Predicate<ReplicaStatus> tiered =
                replica -> replica.getLeader() && replica.getRemoteBytes() + replica.getPendingUploadBytes() > 0;
        gauges.set(
                "raftlog.remote.bytes",
                "Bytes in the bucket of a tiered topic's partitions that this node leads",
                sizes(status, cluster, ReplicaStatus::getRemoteBytes, tiered));
        gauges.set(
                "raftlog.remote.pending.bytes",
                "Bytes of a tiered topic's sealed segments that this node has yet to upload",
                sizes(status, cluster, ReplicaStatus::getPendingUploadBytes, tiered));
    }

    private static Map<Tags, Long> moves(GetMetadataResponse cluster) {
        Map<ReplicaMove.Reason, Long> moves = cluster.getMovesList().stream()
                .collect(Collectors.groupingBy(ReplicaMove::getReason, Collectors.counting()));
        return Arrays.stream(ReplicaMove.Reason.values())
                .filter(reason -> reason != ReplicaMove.Reason.UNRECOGNIZED)
                .collect(Collectors.toMap(
                        reason -> Tags.of("reason", reason.name().toLowerCase(Locale.ROOT)),
                        reason -> moves.getOrDefault(reason, 0L)));
    }

    private static long underReplicated(GetNodeStatusResponse status, GetMetadataResponse cluster) {
        Set<Integer> suspects = suspects(status);
        Map<ByteString, Integer> factors = cluster.getTopicsList().stream()
                .collect(Collectors.toMap(TopicInfo::getTopicId, TopicInfo::getReplicationFactor));
        return status.getReplicasList().stream()
                .filter(ReplicaStatus::getLeader)
                .filter(replica -> {
                    long inSync = replica.getFollowersList().stream()
                            .filter(follower -> follower.getInSync() && !suspects.contains(follower.getNodeId()))
                            .count();
                    return 1 + inSync
                            < Math.max(
                                    1 + replica.getFollowersCount(),
                                    factors.getOrDefault(replica.getPartition().getTopicId(), 0));
                })
                .count();
    }

    private static Set<Integer> suspects(GetNodeStatusResponse status) {
        return status.getPeersList().stream()
                .filter(PeerStatus::getSuspected)
                .map(PeerStatus::getNodeId)
                .collect(Collectors.toSet());
    }

    private static long leaderless(GetMetadataResponse cluster) {
        return cluster.getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .filter(partition -> partition.getLeaderId() == 0)
                .count();
    }

    private static Map<Tags, Long> sizes(
            GetNodeStatusResponse status,
            GetMetadataResponse cluster,
            ToLongFunction<ReplicaStatus> size,
            Predicate<ReplicaStatus> included) {
        Map<ByteString, String> names =
                cluster.getTopicsList().stream().collect(Collectors.toMap(TopicInfo::getTopicId, TopicInfo::getName));
        Map<Tags, Long> sizes = new HashMap<>();
        for (ReplicaStatus replica : status.getReplicasList()) {
            String name = names.get(replica.getPartition().getTopicId());
            if (name != null && included.test(replica)) {
                sizes.merge(Tags.of("topic", name), size.applyAsLong(replica), Long::sum);
            }
        }
        return sizes;
    }
}
