package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the group coordinator. It tries the last known coordinator first, then follows the hint in an error response,
 * and otherwise tries all nodes in round-robin order.
 *
 * <p>Thread-safe.
 */
final class CoordinatorSearch {
    private final Supplier<CachedCluster> view;
    private final Supplier<List<NodeAddress>> nodes;
    private @Nullable NodeAddress current;
    private int rotation;

    CoordinatorSearch(Supplier<CachedCluster> view, Supplier<List<NodeAddress>> nodes) {
        this.view = view;
        this.nodes = nodes;
    }

    synchronized NodeAddress target() {
        if (current == null) {
            // The coordinator runs on the leader of the metadata group.
            NodeAddress leader = view.get().nodes().get(view.get().metadataLeaderId());
            List<NodeAddress> all = nodes.get();
            current = leader != null && rotation == 0 ? leader : all.get(rotation % all.size());
        }
        return current;
    }

    /**
     * Switches to another node after a routing error or an unknown outcome. Other errors do not change the target, for
     * example when the request is invalid or the coordinator is still loading.
     */
    synchronized void failed(NodeAddress node, Failure failure) {
        boolean moved = !failure.definite() || isRoutingError(failure.code());
        if (node.equals(current) && moved) {
            current = failure.leader()
                    .map(LeaderHint::address)
                    .filter(hint -> !hint.equals(node))
                    .orElse(null);
            rotation++;
        }
    }

    private static boolean isRoutingError(ErrorCode code) {
        return switch (code) {
            case NOT_COORDINATOR, NOT_LEADER, NOT_READY, UNREACHABLE, NOT_SENT, WRONG_CLUSTER -> true;
            default -> false;
        };
    }

    synchronized void succeeded(NodeAddress node) {
        current = node;
        rotation = 0;
    }
}
