package io.raftlog.tools.console.watch;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.output.CommandFailure;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The last responses of a cluster's nodes.
 *
 * <p>Immutable.
 *
 * @param nodes ordered by id
 * @param topics those that the user may describe; a few seconds old
 * @param allTopics whether {@code topics} is known to leave none out
 * @param placement empty if the call has never succeeded
 * @param denied whether the user lacks Describe on the cluster, so that no node has a status
 */
public record ClusterSnapshot(
        Instant time,
        String clusterId,
        List<Reading> nodes,
        List<Topic> topics,
        boolean allTopics,
        Optional<PlacementDescription> placement,
        Rates rates,
        boolean denied) {

    /**
     * What is known of one node.
     *
     * @param node has a status only if the node responds
     * @param last the node's last response, even if it is silent now
     * @param age the age of that response
     */
    public record Reading(ClusterDescription.Node node, Optional<NodeStatus> last, Duration age) {
        public int nodeId() {
            return node.nodeId();
        }

        public boolean silent() {
            return !node.reachable();
        }
    }

    /** What {@code describeCluster} would return, without its wait for silent nodes. */
    public ClusterDescription description() {
        List<ClusterDescription.Node> members =
                nodes.stream().map(Reading::node).toList();
        return new ClusterDescription(clusterId, ClusterDescription.metadataLeaderAmong(members), members);
    }

    /** The leader replicas on the nodes that respond. Of two that claim a partition, the one with the higher term leads. */
    public Map<TopicPartition, ReplicaStatus> leaders() {
        return nodes.stream()
                .flatMap(node -> node.node().status().stream())
                .flatMap(status -> status.replicas().stream())
                .filter(replica -> replica.leader() && replica.topicPartition().isPresent())
                .collect(Collectors.toMap(
                        replica -> replica.topicPartition().orElseThrow(),
                        Function.identity(),
                        BinaryOperator.maxBy(Comparator.comparingInt(ReplicaStatus::leaderEpoch))));
    }

    /** Returns this snapshot, or throws {@link CommandFailure} if the user may not see the status of the nodes. */
    public ClusterSnapshot requireStatus() {
        if (denied) {
            throw CommandFailure.of(
                    ErrorCode.NOT_AUTHORIZED,
                    "the status of the nodes needs the permission Describe on the cluster",
                    "see your permissions:  raftlog whoami");
        }
        return this;
    }

    public HealthView health() {
        return HealthView.of(description(), topics);
    }
}
