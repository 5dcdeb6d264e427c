package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.Tags;
import io.raftlog.broker.api.ClusterStatus;
import io.raftlog.broker.api.LocalNodeStatus;
import io.raftlog.broker.api.TopicStatus;
import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.NodeState;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The gauges that come from the same status as {@code raftlog cluster health}. */
final class StatusGauges {
    /** Followers answer every second, also without records. */
    private static final long MISSING_AFTER_MS = 10_000;

    private StatusGauges() {}

    static void ofNode(Gauges gauges, LocalNodeStatus status) {
        gauges.set("raftlog.node.ready", "Whether this node serves clients", status.ready() ? 1 : 0);
        gauges.set(
                "raftlog.build.info",
                "Always 1; the labels have the versions",
                Map.of(Tags.of("version", status.version(), "java", System.getProperty("java.version")), 1));
        gauges.set(
                "raftlog.node.notices",
                "What an operator should look at, by error code",
                status.notices().stream()
                        .filter(notice -> !notice.over())
                        .collect(Collectors.groupingBy(
                                notice -> Tags.of("code", notice.code().label()), Collectors.counting())));
        gauges.set(
                "raftlog.metadata.leader",
                "Whether this node leads the metadata group",
                status.metadataLeaderId() == status.nodeId() ? 1 : 0);
        long leaders = status.replicas().stream()
                .filter(replica -> replica.status().leader())
                .count();
        gauges.set(
                "raftlog.replicas",
                "Replicas on this node",
                Map.of(
                        Tags.of("role", "leader"),
                        leaders,
                        Tags.of("role", "follower"),
                        status.replicas().size() - leaders));
        gauges.set(
                "raftlog.replicas.quarantined",
                "Damaged replicas on this node that are not opened",
                status.quarantined().size());
        gauges.set(
                "raftlog.peer.silence.seconds",
                "Since the last heartbeat of another node",
                status.peers().stream()
                        .collect(Collectors.toMap(
                                peer -> Tags.of("peer", Integer.toString(peer.nodeId())),
                                peer -> peer.quietMs() / 1e3)));
        Set<Integer> suspects = suspects(status);
        gauges.set(
                "raftlog.partitions.replica.missing",
                "Partitions that this node leads and a replica of which does not answer",
                status.replicas().stream()
                        .filter(replica -> replica.status().followers().stream()
                                .anyMatch(follower -> suspects.contains(follower.nodeId())
                                        || follower.lastContactMs() > MISSING_AFTER_MS))
                        .count());
    }

    /** @param cluster as the node that answers knows it */
    static void ofCluster(Gauges gauges, LocalNodeStatus status, ClusterStatus cluster) {
        Map<NodeState, Long> states = cluster.nodes().stream()
                .collect(Collectors.groupingBy(ClusterStatus.MemberNode::state, Collectors.counting()));
        gauges.set(
                "raftlog.nodes",
                "Nodes of the cluster",
                Arrays.stream(NodeState.values())
                        .collect(Collectors.toMap(
                                state -> Tags.of("state", state.name().toLowerCase(Locale.ROOT)),
                                state -> states.getOrDefault(state, 0L))));
        boolean leadsMetadata = status.metadataLeaderId() == status.nodeId();
        gauges.set(
                "raftlog.partitions.without.leader",
                "Partitions that take no records now; told by the leader of the metadata group",
                leadsMetadata ? Map.of(Tags.empty(), leaderless(cluster, suspects(status))) : Map.of());
        gauges.set("raftlog.topic.size.bytes", "Bytes of a topic's replicas on this node", sizes(status, cluster));
    }

    private static Set<Integer> suspects(LocalNodeStatus status) {
        return status.peers().stream()
                .filter(peer -> peer.state() == PeerHealth.State.SUSPECTED)
                .map(PeerHealth::nodeId)
                .collect(Collectors.toSet());
    }

    private static long leaderless(ClusterStatus cluster, Set<Integer> suspects) {
        return topics(cluster)
                .flatMap(topic -> topic.leaderships().stream())
                .filter(leader -> leader.leaderId() == 0 || suspects.contains(leader.leaderId()))
                .count();
    }

    private static Map<Tags, Long> sizes(LocalNodeStatus status, ClusterStatus cluster) {
        Map<UUID, String> names = topics(cluster)
                .collect(Collectors.toMap(
                        topic -> topic.topic().id(), topic -> topic.topic().name()));
        Map<Tags, Long> sizes = new HashMap<>();
        for (LocalNodeStatus.Replica replica : status.replicas()) {
            String name = names.get(replica.partition().topicId());
            if (name != null) {
                sizes.merge(Tags.of("topic", name), replica.status().sizeBytes(), Long::sum);
            }
        }
        return sizes;
    }

    private static Stream<TopicStatus> topics(ClusterStatus cluster) {
        return cluster.topics().stream()
                .map(ClusterStatus.NamedTopic::description)
                .flatMap(answer ->
                        answer instanceof Answer.Given<TopicStatus> given ? Stream.of(given.value()) : Stream.of());
    }
}
