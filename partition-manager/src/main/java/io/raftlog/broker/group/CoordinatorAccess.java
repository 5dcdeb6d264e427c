package io.raftlog.broker.group;

import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.LeaderRedirect;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Access to the group coordinator. Refuses invalid group ids itself, and redirects to the coordinator's node if that is
 * another one.
 *
 * <p>Thread-safe.
 */
public final class CoordinatorAccess {
    private final int nodeId;
    private final GroupCoordinator coordinator;
    private final MetadataAccess metadata;
    private final ServingGate gate;

    public CoordinatorAccess(int nodeId, GroupCoordinator coordinator, MetadataAccess metadata, ServingGate gate) {
        this.nodeId = nodeId;
        this.coordinator = coordinator;
        this.metadata = metadata;
        this.gate = gate;
    }

    <T> CompletableFuture<Answer<T>> ask(
            String groupId, Function<GroupCoordinator, CompletableFuture<Answer<T>>> question) {
        Optional<Refusal> refusal = Names.checkId("group id", groupId);
        return refusal.isPresent() ? CompletableFuture.completedFuture(Answer.refused(refusal.get())) : ask(question);
    }

    <T> CompletableFuture<Answer<T>> ask(Function<GroupCoordinator, CompletableFuture<Answer<T>>> question) {
        Optional<Refusal> closed = gate.refusal();
        return closed.isPresent()
                ? CompletableFuture.completedFuture(Answer.refused(closed.get()))
                : question.apply(coordinator).thenApply(this::withLeader);
    }

    MetadataAccess metadata() {
        return metadata;
    }

    int nodeId() {
        return nodeId;
    }

    private <T> Answer<T> withLeader(Answer<T> answer) {
        if (answer instanceof Answer.Refused<T> refused && refused.refusal().code() == ErrorCode.NOT_COORDINATOR) {
            return new Answer.Refused<>(named(refused.refusal()), leader());
        }
        return answer;
    }

    private Refusal named(Refusal refusal) {
        return new Refusal(
                refusal.code(),
                "node " + nodeId + ": " + refusal.message() + ", "
                        + leader().map(hint -> "node " + hint.nodeId() + " does")
                                .orElse("no coordinator is known"),
                refusal.hint());
    }

    private Optional<LeaderRedirect> leader() {
        int leaderId = metadata.leaderId();
        return leaderId == nodeId
                ? Optional.empty()
                : metadata.image().node(leaderId).map(node -> new LeaderRedirect(leaderId, node.clientAddress(), 0));
    }
}
