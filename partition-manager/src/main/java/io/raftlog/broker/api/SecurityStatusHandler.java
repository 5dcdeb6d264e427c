package io.raftlog.broker.api;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.access.AccessCodec;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.GetSecurityStatusResponse;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.protocol.v1.WhoAmIResponse;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Tells a caller how the cluster treats it and others.
 *
 * <p>Thread-safe.
 */
public record SecurityStatusHandler(MetadataAccess metadata, SecurityPeers peers, Authorizer authorizer) {
    public WhoAmIResponse whoAmI(Caller caller) {
        return WhoAmIResponse.newBuilder()
                .setPrincipal(caller.principal())
                .setSuperuser(authorizer.isSuperuser(caller))
                .setEncrypted(caller.encrypted())
                .setAddress(caller.address().getHostAddress())
                .setListener(caller.listener())
                .setMode(SecurityProtos.toProto(metadata.image().access().mode()))
                .build();
    }

    /** Gathers the reports of all nodes. */
    public CompletableFuture<GetSecurityStatusResponse> status(Caller caller) {
        return metadata.freshImage().thenCompose(image -> peers.gather(image).thenApply(nodes -> status(image, nodes)));
    }

    private GetSecurityStatusResponse status(MetadataImage image, List<NodeSecurityStatus> nodes) {
        Set<Integer> silent = new TreeSet<>(image.nodes().keySet());
        nodes.forEach(node -> silent.remove(node.getNodeId()));
        return GetSecurityStatusResponse.newBuilder()
                .setMode(SecurityProtos.toProto(image.access().mode()))
                .addAllNodes(nodes)
                .addAllSilentNodes(silent)
                .setUnconfirmed(AccessCodec.unconfirmed(image.access()))
                .build();
    }
}
