package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;

import io.raftlog.broker.access.AclAuthorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.ExplainAccessRequest;
import io.raftlog.protocol.v1.ExplainAccessResponse;
import io.raftlog.protocol.v1.GetSecurityStatusResponse;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.protocol.v1.Observation;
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
public record SecurityStatusHandler(MetadataAccess metadata, SecurityPeers peers, AclAuthorizer authorizer) {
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

    /** The response has the deciding ACL, so a caller that sees only its own ACLs may ask only about itself. */
    public ExplainAccessResponse explain(Caller caller, ExplainAccessRequest request) {
        boolean isOwn = caller.isKnownAs(request.getPrincipal())
                && request.getAliasesList().stream().allMatch(caller::isKnownAs);
        if (!isOwn && !SecurityHandler.seesAllAcls(authorizer, caller)) {
            throw new RequestException(authorizer.refusal(caller, DESCRIBE_CONFIGS.cluster()));
        }
        try {
            return authorizer.explain(request);
        } catch (IllegalArgumentException e) {
            throw RequestException.invalid(String.valueOf(e.getMessage()));
        }
    }

    /** Gathers the reports of all nodes, without the resources that the caller may not describe. */
    public CompletableFuture<GetSecurityStatusResponse> status(Caller caller) {
        return metadata.freshImage()
                .thenCompose(image -> peers.gather(image).thenApply(nodes -> status(caller, image, nodes)));
    }

    private GetSecurityStatusResponse status(Caller caller, MetadataImage image, List<NodeSecurityStatus> reports) {
        List<NodeSecurityStatus> nodes =
                reports.stream().map(report -> visible(caller, report)).toList();
        List<Observation> observed = nodes.stream()
                .flatMap(node -> node.getObservationsList().stream())
                .toList();
        Set<Integer> silent = new TreeSet<>(image.nodes().keySet());
        nodes.forEach(node -> silent.remove(node.getNodeId()));
        return GetSecurityStatusResponse.newBuilder()
                .setMode(SecurityProtos.toProto(image.access().mode()))
                .addAllNodes(nodes)
                .addAllSilentNodes(silent)
                .addAllSuggestions(SecurityProtos.aclsToProto(authorizer.suggest(observed)))
                .build();
    }

    private NodeSecurityStatus visible(Caller caller, NodeSecurityStatus report) {
        return report.toBuilder()
                .clearObservations()
                .addAllObservations(report.getObservationsList().stream()
                        .filter(seen -> mayDescribe(caller, seen))
                        .toList())
                .build();
    }

    private boolean mayDescribe(Caller caller, Observation seen) {
        String name = seen.getResourceName();
        return authorizer.allows(
                caller,
                switch (seen.getResourceType()) {
                    case TOPIC -> DESCRIBE.topic(name);
                    case GROUP -> DESCRIBE.group(name);
                    case TRANSACTIONAL_ID -> DESCRIBE.transactionalId(name);
                    default -> DESCRIBE.cluster();
                });
    }
}
