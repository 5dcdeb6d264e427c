package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One lookup of a topic, at all nodes in parallel.
 *
 * <p>Thread-safe.
 */
final class TopicLookup {
    private final ClusterMetadata metadata;
    private final String name;
    private final @Nullable UUID suspectedId;
    private final CompletableFuture<CachedTopic> result = new CompletableFuture<>();
    private int outstanding;
    private @Nullable CachedCluster found;
    private @Nullable Failure refusal;
    private @Nullable Failure failure;

    TopicLookup(ClusterMetadata metadata, String name, @Nullable UUID suspectedId) {
        this.metadata = metadata;
        this.name = name;
        this.suspectedId = suspectedId;
    }

    CompletableFuture<CachedTopic> start(List<NodeAddress> nodes) {
        outstanding = nodes.size();
        for (NodeAddress node : nodes) {
            metadata.request(node, Set.of(name)).whenComplete((response, thrown) -> {
                if (thrown == null) {
                    onResponse(response);
                } else {
                    onFailure(CallFailedException.failureOf(thrown));
                }
                countDown();
            });
        }
        return result;
    }

    private void onResponse(MetadataResponse response) {
        CachedCluster received = response.view();
        boolean fromMetadataLeader = response.fromMetadataLeader();
        synchronized (this) {
            if (received.topic(name).isPresent()) {
                found = found == null || fromMetadataLeader ? received : found;
            } else {
                refusal = response.refusal()
                        .orElseGet(() -> Failure.of(ErrorCode.UNKNOWN_TOPIC, "topic \"" + name + "\" does not exist"));
                found = fromMetadataLeader ? null : found;
            }
        }
        // If this lookup checks whether a cached topic was deleted, only a response from the metadata leader can end it
        // early. The metadata of other nodes may be stale.
        if (fromMetadataLeader
                ? suspectedId != null || received.topic(name).isPresent()
                : suspectedId == null && found != null) {
            complete();
        }
    }

    private synchronized void onFailure(Failure why) {
        failure = why;
    }

    private void countDown() {
        synchronized (this) {
            if (--outstanding > 0) {
                return;
            }
        }
        complete();
    }

    private void complete() {
        CachedCluster received;
        Failure unknown;
        Failure why;
        synchronized (this) {
            received = found;
            unknown = refusal;
            why = unknown != null ? unknown : failure;
        }
        if (received != null) {
            metadata.adopt(received);
            result.complete(received.topic(name).orElseThrow());
        } else if (why != null) {
            if (unknown != null) {
                metadata.deleted(name);
            }
            result.completeExceptionally(new CallFailedException(why));
        }
    }
}
