package io.raftlog.tools.admin.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeNotice;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.tools.admin.security.Visibility;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of {@code cluster health}.
 *
 * @param leaderless partitions without a leader that accepts records, as {@code topic/0}
 * @param underReplicated partitions with a replica that is lost, quarantined, out of sync, or on a node that is not ready
 * @param reasons why the cluster is not healthy; empty if it is
 * @param warnings findings that may be intended, and do not make the cluster unhealthy
 * @param notes resolved problems that operators should know about
 * @param versions the reachable nodes by version, oldest first; there is more than one version during an upgrade
 * @param rackLosses what the loss of each rack would stop; left out if nothing, or if no node has a rack
 */
public record HealthView(
        boolean healthy,
        int nodes,
        int nodesReady,
        List<String> leaderless,
        List<String> underReplicated,
        List<String> reasons,
        List<String> warnings,
        List<String> notes,
        SortedMap<String, List<Integer>> versions,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<RackLoss> rackLosses) {
    private static final int MAX_LISTED = 5;
    /** The time that nodes get to reconnect to a restarted peer before a suspicion is reported. */
    private static final Duration RECONNECT_GRACE = Duration.ofSeconds(4);

    private static final Pattern NUMBER = Pattern.compile("\\d+");

    /** Compares the numbers in versions by their value, because as text 0.10.0 precedes 0.9.0. */
    private static final Comparator<String> OLDEST_FIRST = Comparator.comparing(
            version -> NUMBER.matcher(version).replaceAll(number -> "%10s".formatted(number.group())));

    /**
     * The Raft groups that have no majority without one rack.
     *
     * @param rack empty for the nodes without a rack
     * @param partitions as {@code topic/0}
     */
    public record RackLoss(String rack, boolean stopsMetadata, List<String> partitions) {}

    public static HealthView of(ClusterDescription cluster, List<Topic> topics) {
        Set<TopicPartition> writable = writable(cluster);
        Set<Integer> ready = ready(cluster);
        Set<TopicPartition> quarantined = quarantined(cluster);
        Map<TopicPartition, Set<Integer>> inSync = inSync(cluster);
        List<String> leaderless = new ArrayList<>();
        List<String> underReplicated = new ArrayList<>();
        for (Topic topic : topics) {
            for (Topic.Partition partition : topic.partitions()) {
                TopicPartition name = new TopicPartition(topic.name(), partition.partition());
                if (!writable.contains(name)) {
                    leaderless.add(name.toString());
                }
                if (partition.replicas().size() < topic.replicationFactor()
                        || !ready.containsAll(partition.replicas())
                        || (inSync.containsKey(name)
                                && inSync.get(name).size()
                                        < partition.replicas().size())
                        || quarantined.contains(name)) {
                    underReplicated.add(name.toString());
                }
            }
        }
        List<String> reasons = reasons(cluster);
        if (!leaderless.isEmpty()) {
            reasons.add(leaderless.size() + " without a leader that accepts records: " + abbreviate(leaderless));
        }
        if (!underReplicated.isEmpty()) {
            reasons.add(underReplicated.size() + " with a replica missing: " + abbreviate(underReplicated));
        }
        RackCheck racks = new RackCheck(cluster, topics);
        return new HealthView(
                reasons.isEmpty(),
                cluster.nodes().size(),
                ready.size(),
                leaderless,
                underReplicated,
                reasons,
                Stream.of(notices(cluster, Severity.WARNING), maintenance(cluster), racks.warnings())
                        .flatMap(List::stream)
                        .toList(),
                notices(cluster, Severity.RESOLVED),
                cluster.nodes().stream()
                        .flatMap(node -> node.status().stream())
                        .collect(Collectors.groupingBy(
                                NodeStatus::version,
                                () -> new TreeMap<>(OLDEST_FIRST),
                                Collectors.mapping(NodeStatus::nodeId, Collectors.toList()))),
                racks.losses());
    }

    /** The result for a cluster that cannot be queried. */
    public static HealthView unknown(String reason) {
        return new HealthView(
                false, 0, 0, List.of(), List.of(), List.of(reason), List.of(), List.of(), new TreeMap<>(), List.of());
    }

    /** Returns this result, unless it is healthy and the user may not see all topics. Then the health is unknown. */
    public CompletableFuture<HealthView> orUnknown(Security security) {
        return healthy
                ? Visibility.of(security, ResourceType.TOPIC)
                        .thenApply(visibility ->
                                visibility.caveat().map(HealthView::unknown).orElse(this))
                : CompletableFuture.completedFuture(this);
    }

    /** Describes a node's readiness in a word or two. The node's notices have the details. */
    public static String state(NodeStatus status) {
        if (status.ready()) {
            return "ready";
        }
        return status.notices().stream().anyMatch(notice -> notice.code() == ErrorCode.NO_MAJORITY)
                ? "not ready"
                : "starting";
    }

    private static List<String> notices(ClusterDescription cluster, Severity severity) {
        return cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .flatMap(status -> status.notices().stream())
                .filter(notice -> notice.severity() == severity)
                .map(HealthView::describe)
                .toList();
    }

    /** The hint about lost records has the command with their offsets, which the operator cannot know otherwise. */
    private static String describe(NodeNotice notice) {
        return notice.code() == ErrorCode.RECORDS_DAMAGED || notice.code() == ErrorCode.BUCKET_UNAVAILABLE
                ? notice.message() + "; " + notice.hint()
                : notice.message();
    }

    private static List<String> maintenance(ClusterDescription cluster) {
        return cluster.nodes().stream()
                .flatMap(node -> node.maintenanceUntil().stream()
                        .map(until -> "node " + node.nodeId() + " is in maintenance until "
                                + until.truncatedTo(ChronoUnit.SECONDS)
                                + ", so its replicas are not created elsewhere; end it:  raftlog node maintenance "
                                + node.nodeId() + " --end"))
                .toList();
    }

    private static List<String> reasons(ClusterDescription cluster) {
        List<String> reasons = new ArrayList<>();
        if (cluster.metadataLeader().isEmpty()) {
            reasons.add("the metadata has no leader");
        }
        for (ClusterDescription.Node node : cluster.nodes()) {
            if (!node.reachable()) {
                reasons.add("node " + node.nodeId() + " (" + node.address() + ") is unreachable: " + node.unreachable()
                        + (sendsHeartbeats(cluster, node.nodeId())
                                ? "; other nodes receive its heartbeats, so it is overloaded, or cannot be reached"
                                        + " from here: check its load, and its listen and advertised"
                                : ""));
            } else if (!node.status().map(NodeStatus::ready).orElse(false)) {
                reasons.add("node " + node.nodeId() + " (" + node.address() + ") is "
                        + state(node.status().orElseThrow()));
            }
        }
        cluster.nodes().stream()
                .flatMap(node -> node.status().flatMap(NodeStatus::metadataReplica).stream())
                .flatMap(replica -> replica.followers().stream())
                .filter(follower -> !follower.inSync() && ready(cluster).contains(follower.nodeId()))
                .forEach(follower -> reasons.add("the metadata on node " + follower.nodeId() + " is out of sync"));
        reasons.addAll(suspicions(cluster));
        reasons.addAll(notices(cluster, Severity.PROBLEM));
        return reasons;
    }

    /**
     * Whether any peer receives this node's heartbeats. Such a peer reports an empty {@code reason} for the node. Being
     * unsuspected is not enough, because a node is also unsuspected before its first heartbeat.
     */
    private static boolean sendsHeartbeats(ClusterDescription cluster, int nodeId) {
        return cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .flatMap(status -> status.peers().stream())
                .anyMatch(peer -> peer.nodeId() == nodeId && peer.reason().isEmpty());
    }

    /**
     * Describes the nodes that this client can reach but a peer cannot, which indicates a network problem between the
     * nodes.
     */
    private static List<String> suspicions(ClusterDescription cluster) {
        Set<Integer> ready = ready(cluster);
        return cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .flatMap(status -> status.peers().stream()
                        .filter(peer -> peer.suspected()
                                && ready.contains(peer.nodeId())
                                && peer.heartbeatAge().compareTo(RECONNECT_GRACE) > 0)
                        .map(peer -> "node " + status.nodeId() + " does not hear node " + peer.nodeId() + ": "
                                + peer.reason()))
                .toList();
    }

    /** The ISR of each partition whose leader has responded. */
    private static Map<TopicPartition, Set<Integer>> inSync(ClusterDescription cluster) {
        Map<TopicPartition, Set<Integer>> all = new HashMap<>();
        for (ClusterDescription.Node node : cluster.nodes()) {
            for (ReplicaStatus replica : node.status().map(NodeStatus::replicas).orElse(List.of())) {
                replica.topicPartition()
                        .filter(name -> replica.writable())
                        .ifPresent(name -> all.put(
                                name,
                                Stream.concat(
                                                Stream.of(node.nodeId()),
                                                replica.followers().stream()
                                                        .filter(ReplicaStatus.Follower::inSync)
                                                        .map(ReplicaStatus.Follower::nodeId))
                                        .collect(Collectors.toSet())));
            }
        }
        return all;
    }

    private static Set<TopicPartition> writable(ClusterDescription cluster) {
        // A node that is only late to respond still leads, as its followers report.
        Set<Integer> late = cluster.nodes().stream()
                .filter(node -> !node.reachable() && sendsHeartbeats(cluster, node.nodeId()))
                .map(ClusterDescription.Node::nodeId)
                .collect(Collectors.toSet());
        return cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .flatMap(status -> status.replicas().stream())
                .filter(replica ->
                        replica.writable() || late.contains(replica.leaderId().orElse(0)))
                .flatMap(replica -> replica.topicPartition().stream())
                .collect(Collectors.toSet());
    }

    private static Set<TopicPartition> quarantined(ClusterDescription cluster) {
        return cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .flatMap(status -> status.quarantined().stream())
                .flatMap(replica -> replica.topicPartition().stream())
                .collect(Collectors.toSet());
    }

    public static Set<Integer> ready(ClusterDescription cluster) {
        return cluster.nodes().stream()
                .filter(node -> node.status().map(NodeStatus::ready).orElse(false))
                .map(ClusterDescription.Node::nodeId)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    static String abbreviate(List<String> names) {
        String shown = String.join(", ", names.subList(0, Math.min(MAX_LISTED, names.size())));
        return names.size() > MAX_LISTED ? shown + ", .." : shown;
    }

    /** Returns the lines of the text output. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add((healthy ? "healthy" : "NOT healthy") + "   " + nodesReady + " of " + nodes + " nodes ready");
        reasons.forEach(reason -> lines.add("  " + reason));
        warnings.forEach(warning -> lines.add("  warning: " + warning));
        notes.forEach(note -> lines.add("  before: " + note));
        if (versions.size() > 1) {
            versions.forEach((version, running) -> lines.add("  nodes " + running + " run " + version));
            lines.add("  show the progress of the upgrade:  raftlog cluster upgrade");
        }
        return lines;
    }

    /** A node's state in the metadata, in one word. A draining node without replicas is {@code drained}. */
    public static String stateOf(PlacementDescription.Member node) {
        boolean drained = node.state() == PlacementDescription.State.DRAINING && node.replicas() == 0;
        return drained ? "drained" : node.state().name().toLowerCase(Locale.ROOT);
    }
}
