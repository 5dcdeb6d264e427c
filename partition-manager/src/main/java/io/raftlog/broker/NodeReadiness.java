package io.raftlog.broker;

import java.util.concurrent.CompletableFuture;

/**
 * Whether a node is ready: its metadata is up to date and every replica assigned to it is open.
 *
 * <p>Thread-safe.
 */
final class NodeReadiness {
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    private volatile boolean now;

    boolean now() {
        return now;
    }

    /** Completes when the node becomes ready for the first time. Fails if the cluster rejects the node. */
    CompletableFuture<Void> reached() {
        return reached;
    }

    void set(boolean ready) {
        now = ready;
        if (ready) {
            reached.complete(null);
        }
    }

    void never(Throwable reason) {
        now = false;
        reached.completeExceptionally(reason);
    }
}
