package io.raftlog.broker.api;

import com.google.protobuf.Empty;
import com.google.protobuf.Int64Value;
import io.raftlog.common.Futures;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.protocol.v1.NodeSecurityStatus;
import io.raftlog.raft.PeerPort;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The calls about security that a node makes to all other nodes, and serves for them.
 *
 * <p>Thread-safe.
 *
 * @param suspects whether the failure detector suspects a node
 * @param hasExpired whether a node has been silent for so long that it serves no user if it runs
 * @param ownStatus creates this node's report; it runs on {@code executor}
 */
public record SecurityPeers(
        int nodeId,
        PeerPort port,
        LatestMetadata images,
        IntPredicate suspects,
        IntPredicate hasExpired,
        Supplier<NodeSecurityStatus> ownStatus,
        Executor executor) {
    private static final Logger LOG = LoggerFactory.getLogger(SecurityPeers.class);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final PeerPort.Method<Int64Value, Empty> AWAIT_METADATA =
            new PeerPort.Method<>("await-metadata", Int64Value.parser(), Empty.parser());
    private static final PeerPort.Method<Empty, NodeSecurityStatus> STATUS =
            new PeerPort.Method<>("security-status", Empty.parser(), NodeSecurityStatus.parser());

    public PeerPort.Registration serve() {
        PeerPort.Registration versions = port.serveCalls(
                AWAIT_METADATA,
                version -> images.atLeast(version.getValue())
                        .orTimeout(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .thenApplyAsync(image -> Empty.getDefaultInstance(), executor));
        PeerPort.Registration status =
                port.serveCalls(STATUS, request -> CompletableFuture.supplyAsync(ownStatus, executor));
        return () -> {
            versions.close();
            status.close();
        };
    }

    /**
     * Completes when every living node has this image or a later one. It also completes if a node does not confirm in
     * time, because the change is committed and that node will get it.
     *
     * @return the nodes that have not confirmed, and may still serve users
     */
    CompletableFuture<List<Integer>> awaitEverywhere(MetadataImage image) {
        Set<Integer> unconfirmed = new ConcurrentSkipListSet<>(image.nodes().keySet());
        unconfirmed.remove(nodeId);
        return CompletableFuture.allOf(unconfirmed.stream()
                        .filter(node -> !suspects.test(node))
                        .map(node -> port.call(node, AWAIT_METADATA, Int64Value.of(image.version()), CALL_TIMEOUT)
                                .thenRun(() -> unconfirmed.remove(node))
                                .exceptionally(failure -> {
                                    LOG.warn(
                                            "node {} has not confirmed a change of users, ACLs, quotas or the security mode: {}",
                                            node,
                                            String.valueOf(Futures.cause(failure)));
                                    return null;
                                }))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> unconfirmed.stream()
                        .filter(node -> !hasExpired.test(node))
                        .toList());
    }

    /** Returns the reports of the nodes that respond, in the order of their ids. */
    CompletableFuture<List<NodeSecurityStatus>> gather(MetadataImage image) {
        List<CompletableFuture<Optional<NodeSecurityStatus>>> reports = image.nodes().keySet().stream()
                .filter(node -> node == nodeId || !suspects.test(node))
                .map(node -> statusOf(node).handle((status, failure) -> Optional.ofNullable(status)))
                .toList();
        return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
                .thenApplyAsync(
                        all -> reports.stream()
                                .flatMap(report -> report.join().stream())
                                .toList(),
                        executor);
    }

    private CompletableFuture<NodeSecurityStatus> statusOf(int node) {
        return node == nodeId
                ? CompletableFuture.supplyAsync(ownStatus, executor)
                : port.call(node, STATUS, Empty.getDefaultInstance(), CALL_TIMEOUT);
    }
}
