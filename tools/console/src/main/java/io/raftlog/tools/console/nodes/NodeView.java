package io.raftlog.tools.console.nodes;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeNotice;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.tools.admin.cluster.HealthView;
import io.raftlog.tools.console.raft.RaftPicture;
import java.util.List;
import java.util.Optional;

/**
 * A node, as the templates in {@code nodes/} show it. Like {@code node list}, it counts partitions, and not the
 * metadata group.
 *
 * <p>Immutable.
 *
 * @param placed the node's entry in the metadata; empty if it has not joined yet
 */
public record NodeView(RaftPicture.Node node, Optional<PlacementDescription.Member> placed) {
    public int id() {
        return node.id();
    }

    public ClusterDescription.Node member() {
        return node.reading().node();
    }

    /** The state in the metadata, such as {@code draining}; empty if the node is active. */
    public String membership() {
        return placed.filter(it -> it.state() != PlacementDescription.State.ACTIVE)
                .map(HealthView::stateOf)
                .orElse("");
    }

    public boolean isDraining() {
        return placed.filter(it -> it.state() == PlacementDescription.State.DRAINING)
                .isPresent();
    }

    public int replicas() {
        return placed.map(PlacementDescription.Member::replicas).orElse(0);
    }

    public int leads() {
        return placed.map(PlacementDescription.Member::leads).orElse(0);
    }

    public long storedBytes() {
        return node.reading().last().stream()
                .flatMap(status -> status.replicas().stream())
                .mapToLong(ReplicaStatus::sizeBytes)
                .sum();
    }

    public List<NodeNotice> notices() {
        return member().status().map(NodeStatus::notices).orElse(List.of());
    }
}
