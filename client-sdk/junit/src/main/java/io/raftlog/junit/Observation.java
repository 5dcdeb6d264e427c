package io.raftlog.junit;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.PlacementDescription.State;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.error.RaftlogException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Waits until the nodes report the required state.
 *
 * <p>Thread-safe.
 */
final class Observation {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(30);

    private final Admin admin;

    Observation(Admin admin) {
        this.admin = admin;
    }

    /**
     * Waits until every node is ready and suspects no other node. On timeout, throws an exception that describes the
     * remaining problem.
     */
    void awaitHealth(Duration timeout) {
        Await.untilEmpty(
                        timeout,
                        () -> tryGet(admin.describeCluster())
                                .map(Observation::problem)
                                .orElse(Optional.of("no node responds")))
                .ifPresent(missing -> {
                    throw new RaftlogClusterException(
                            "the cluster is not healed after " + timeout.toSeconds() + " s: " + missing);
                });
    }

    private static Optional<String> problem(ClusterDescription cluster) {
        return cluster.nodes().stream()
                .map(node -> "node " + node.nodeId() + " "
                        + node.status().map(Observation::problem).orElse(node.unreachable()))
                .filter(each -> !each.endsWith(" "))
                .findFirst()
                .or(() -> disagreement(cluster));
    }

    /** What is wrong with the node; empty if it is healthy. */
    private static String problem(NodeStatus node) {
        if (!node.ready()) {
            return "is not ready";
        }
        return node.peers().stream()
                .filter(NodeStatus.Peer::suspected)
                .map(peer -> "suspects node " + peer.nodeId() + ": " + peer.reason())
                .findFirst()
                .orElse("");
    }

    private static Optional<String> disagreement(ClusterDescription cluster) {
        Set<OptionalInt> leaders = cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .map(NodeStatus::metadataLeader)
                .collect(Collectors.toSet());
        return leaders.size() == 1 && !leaders.contains(OptionalInt.empty())
                ? Optional.empty()
                : Optional.of("the nodes do not agree on a metadata leader yet");
    }

    int awaitMetadataLeader() {
        return Await.untilPresent(
                        ELECTION_TIMEOUT,
                        () -> tryGet(admin.describeCluster())
                                .flatMap(cluster -> cluster.metadataLeader().stream()
                                        .boxed()
                                        .filter(leader -> cluster.nodes().stream()
                                                .anyMatch(node -> node.nodeId() == leader && node.reachable()))
                                        .findFirst()))
                .orElseThrow(() -> new RaftlogClusterException(
                        "the metadata has had no leader for " + ELECTION_TIMEOUT.toSeconds() + " s"));
    }

    int awaitLeader(String topic, int partition) {
        return Await.untilPresent(
                        ELECTION_TIMEOUT,
                        () -> leader(topic, partition)
                                .filter(ReplicaStatus::writable)
                                .flatMap(leader ->
                                        leader.leaderId().stream().boxed().findFirst()))
                .orElseThrow(() -> new RaftlogClusterException(
                        topic + "/" + partition + " has had no leader for " + ELECTION_TIMEOUT.toSeconds() + " s"));
    }

    /** Returns when all running replicas have caught up with the leader, or after the timeout. */
    void awaitCaughtUp(String topic, int partition, Duration timeout) {
        Await.untilPresent(timeout, () -> {
            Set<Integer> reachable = tryGet(admin.describeCluster()).stream()
                    .flatMap(cluster -> cluster.nodes().stream())
                    .filter(ClusterDescription.Node::reachable)
                    .map(ClusterDescription.Node::nodeId)
                    .collect(Collectors.toSet());
            return leader(topic, partition)
                    .filter(leader -> leader.followers().stream()
                            .allMatch(follower ->
                                    follower.entriesBehind() == 0 || !reachable.contains(follower.nodeId())));
        });
    }

    private Optional<ReplicaStatus> leader(String topic, int partition) {
        return tryGet(admin.describeTopic(topic))
                .flatMap(description -> description.partitions().stream()
                        .filter(each -> each.layout().partition() == partition)
                        .findFirst())
                .flatMap(found -> found.leaderStatus());
    }

    /** The nodes that are not being removed from the cluster. */
    List<Integer> activeNodes() {
        return Await.get(admin.placement().describe()).nodes().stream()
                .filter(node -> node.state() == State.ACTIVE)
                .map(PlacementDescription.Member::nodeId)
                .toList();
    }

    /** Waits for the response. Returns empty if the request fails. */
    private static <T> Optional<T> tryGet(CompletableFuture<T> future) {
        try {
            return Optional.of(Await.get(future));
        } catch (RaftlogException e) {
            return Optional.empty();
        }
    }
}
