package io.raftlog.tools.cli.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeNotice;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.protocol.Severity;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.admin.output.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JSON representation of a cluster.
 *
 * @param metadataLeader the id of the node that leads the metadata group; null if there is no leader
 * @param voters the nodes that vote in the metadata group; left out if all do, or if they are not known
 */
public record ClusterView(
        String clusterId,
        @Nullable Integer metadataLeader,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Integer> voters,
        List<Node> nodes) {

    /**
     * The status of one node.
     *
     * @param rack left out if the node has none
     * @param state {@code ready}, {@code starting} or {@code unreachable}
     * @param version the node's version; this and all other nullable fields are null if the node did not respond
     * @param maxHeapBytes the maximum heap size
     * @param reason why the node did not respond; empty if it did
     * @param notices problems that the node reports about itself
     * @param suspectedBy the peers that suspect this node of having failed
     */
    record Node(
            int id,
            String address,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String rack,
            String state,
            @Nullable String version,
            @Nullable Long uptimeMs,
            @Nullable Long pid,
            @Nullable Integer replicas,
            @Nullable Integer leaders,
            @Nullable Long maxHeapBytes,
            @Nullable String javaVersion,
            String reason,
            List<Notice> notices,
            List<Suspicion> suspectedBy) {
        static Node of(ClusterDescription.Node node, List<Suspicion> suspectedBy) {
            if (node.status().isEmpty()) {
                return new Node(
                        node.nodeId(),
                        node.address().toString(),
                        node.rack(),
                        "unreachable",
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        null,
                        node.unreachable(),
                        List.of(),
                        suspectedBy);
            }
            NodeStatus status = node.status().get();
            return new Node(
                    node.nodeId(),
                    node.address().toString(),
                    node.rack(),
                    HealthView.state(status),
                    status.version(),
                    status.uptime().toMillis(),
                    status.pid(),
                    status.replicas().size(),
                    (int) status.replicas().stream()
                            .filter(ReplicaStatus::leader)
                            .count(),
                    status.maxHeapBytes(),
                    status.javaVersion(),
                    "",
                    status.notices().stream().map(Notice::of).toList(),
                    suspectedBy);
        }
    }

    /**
     * A problem that a node reports about itself.
     *
     * @param resolved whether the problem is resolved
     */
    record Notice(String code, String message, String hint, boolean resolved) {
        static Notice of(NodeNotice notice) {
            return new Notice(
                    notice.code().label(), notice.message(), notice.hint(), notice.severity() == Severity.RESOLVED);
        }
    }

    /**
     * A peer's suspicion that a node has failed.
     *
     * @param node the id of the suspecting peer
     * @param heartbeatAgeMs the time since that peer last received a heartbeat from the suspected node
     */
    record Suspicion(int node, long heartbeatAgeMs, String reason) {}

    public static ClusterView of(ClusterDescription cluster) {
        List<Integer> voters = cluster.nodes().stream()
                .filter(ClusterDescription.Node::voter)
                .map(ClusterDescription.Node::nodeId)
                .toList();
        return new ClusterView(
                cluster.clusterId(),
                cluster.metadataLeader().isPresent() ? cluster.metadataLeader().getAsInt() : null,
                voters.size() == cluster.nodes().size() ? List.of() : voters,
                cluster.nodes().stream()
                        .map(node -> Node.of(node, suspicions(cluster, node.nodeId())))
                        .toList());
    }

    private static List<Suspicion> suspicions(ClusterDescription cluster, int suspect) {
        return cluster.nodes().stream()
                .flatMap(node -> node.status().stream())
                .flatMap(status -> status.peers().stream()
                        .filter(peer -> peer.suspected() && peer.nodeId() == suspect)
                        .map(peer -> new Suspicion(
                                status.nodeId(), peer.heartbeatAge().toMillis(), peer.reason())))
                .toList();
    }

    /** Returns the lines of the text output. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add(clusterId + "   " + Units.plural(nodes.size(), "node") + " · "
                + (metadataLeader == null ? "no metadata leader" : "metadata led by node " + metadataLeader)
                + (voters.isEmpty() ? "" : " · voters " + voters));
        Table table = new Table(
                "NODE", "ADDRESS", "RACK", "STATE", "LEADS", "REPLICAS", "UPTIME", "PID", "HEAP", "JAVA", "VERSION");
        for (Node node : nodes) {
            table.row(
                    node.id(),
                    node.address(),
                    node.rack().isEmpty() ? null : node.rack(),
                    node.state() + (node.reason().isEmpty() ? "" : ": " + node.reason()),
                    node.leaders(),
                    node.replicas(),
                    node.uptimeMs() == null ? "-" : Units.duration(Duration.ofMillis(node.uptimeMs())),
                    node.pid(),
                    node.maxHeapBytes() == null ? "-" : Units.bytes(node.maxHeapBytes()),
                    node.javaVersion(),
                    node.version());
        }
        lines.addAll(table.omittingIfEmpty("RACK").lines());
        for (Node node : nodes) {
            for (Notice notice : node.notices()) {
                lines.add(notice.code() + " " + notice.message());
                notice.hint().lines().forEach(hint -> lines.add("  " + hint));
            }
            node.suspectedBy()
                    .forEach(suspicion -> lines.add("node " + suspicion.node() + " suspects node " + node.id()
                            + ": " + suspicion.reason() + ", last heard "
                            + Units.duration(Duration.ofMillis(suspicion.heartbeatAgeMs())) + " ago"));
        }
        return lines;
    }
}
