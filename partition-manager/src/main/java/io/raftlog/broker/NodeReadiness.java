package io.raftlog.broker;

import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.cluster.liveness.MajorityContact;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Whether a node is ready: it accepts requests, has contact with a majority, and has opened every replica assigned to
 * it. Readiness is reported to operators and load balancers; only the {@link ServingGate} refuses requests.
 *
 * <p>Thread-safe.
 */
final class NodeReadiness {
    private final ServingGate gate;
    private final MajorityContact majority;
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    private final List<Supplier<Optional<String>>> conditions = new CopyOnWriteArrayList<>();
    private volatile boolean replicasOpen;

    NodeReadiness(ServingGate gate, MajorityContact majority) {
        this.gate = gate;
        this.majority = majority;
    }

    boolean now() {
        return whyNot().isEmpty();
    }

    /** Returns why the node is not ready; empty if it is ready. */
    Optional<String> whyNot() {
        return gate.refusal()
                .map(Refusal::message)
                .or(() -> majority.lost().map(StatusNotice::message))
                .or(() -> replicasOpen ? Optional.empty() : Optional.of("not every replica of the node is open yet"));
    }

    /** Adds a condition to {@link #whyNotInSync}. It returns a reason while it is not met. */
    void require(Supplier<Optional<String>> condition) {
        conditions.add(condition);
    }

    /** Like {@link #whyNot}, but the node must also be able to stand in for another one that stops. */
    Optional<String> whyNotInSync() {
        return whyNot().or(() -> conditions.stream()
                .flatMap(condition -> condition.get().stream())
                .findFirst());
    }

    /** Completes when all replicas are open for the first time. Fails if the cluster rejects the node. */
    CompletableFuture<Void> reached() {
        return reached;
    }

    /** Records whether every replica assigned to the node is open. */
    void set(boolean open) {
        replicasOpen = open;
        if (open) {
            reached.complete(null);
        }
    }

    void never(Throwable reason) {
        replicasOpen = false;
        reached.completeExceptionally(reason);
    }
}
