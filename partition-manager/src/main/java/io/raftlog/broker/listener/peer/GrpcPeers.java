package io.raftlog.broker.listener.peer;

import io.raftlog.broker.api.MetadataQuorum;
import io.raftlog.broker.cluster.liveness.PeerLinks;
import io.raftlog.broker.cluster.liveness.PreVoteRequest;
import io.raftlog.broker.cluster.liveness.PreVoteResponse;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The connections to the other nodes, on their client ports.
 *
 * <p>Thread-safe.
 */
public final class GrpcPeers implements PeerLinks {
    private final String clusterId;
    private final int self;
    private final PeerRoutes routes;
    private final RequestTimer timer;
    private final Map<Integer, GrpcPeer> open = new HashMap<>();
    private boolean closed;

    public GrpcPeers(String clusterId, int self, PeerRoutes routes, RequestTimer timer) {
        this.clusterId = clusterId;
        this.self = self;
        this.routes = routes;
        this.timer = timer;
    }

    @Override
    public synchronized void watch(Map<Integer, NodeAddress> nodes, Listener listener) {
        open.entrySet().removeIf(link -> {
            boolean obsolete = !Optional.ofNullable(nodes.get(link.getKey()))
                    .map(routes::to)
                    .equals(Optional.of(link.getValue().address()));
            if (obsolete) {
                link.getValue().close();
            }
            return obsolete;
        });
        nodes.forEach((node, address) -> {
            if (!closed && !open.containsKey(node)) {
                GrpcPeer link = new GrpcPeer(clusterId, self, node, routes.to(address), timer, listener);
                open.put(node, link);
                link.watch();
            }
        });
    }

    @Override
    public CompletableFuture<PreVoteResponse> requestPreVotes(int node, PreVoteRequest request, Duration timeout) {
        return link(node).thenCompose(link -> link.requestPreVotes(request, timeout));
    }

    /** Empty if that node does not lead the metadata group. Fails if there is no response in time. */
    public CompletableFuture<Optional<MetadataQuorum>> describeQuorum(int node) {
        return link(node).thenCompose(GrpcPeer::describeQuorum);
    }

    private synchronized CompletableFuture<GrpcPeer> link(int node) {
        GrpcPeer link = open.get(node);
        return link == null
                ? CompletableFuture.failedFuture(new IllegalStateException("no connection to node " + node))
                : CompletableFuture.completedFuture(link);
    }

    @Override
    public synchronized void close() {
        closed = true;
        open.values().forEach(GrpcPeer::close);
        open.clear();
    }
}
