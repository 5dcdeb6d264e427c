package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.protocol.Refusal;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Deletes topics. Each node deletes the records as soon as it learns of this; they cannot be restored.
 *
 * <p>Thread-safe.
 */
public final class DeleteTopicHandler {
    private final MetadataAccess metadata;
    private final ServingGate gate;

    public DeleteTopicHandler(MetadataAccess metadata, ServingGate gate) {
        this.metadata = metadata;
        this.gate = gate;
    }

    /**
     * @param dryRun check only
     * @return the deleted topic
     */
    public CompletableFuture<Answer<RegisteredTopic>> handle(String name, boolean dryRun) {
        return handle(() -> metadata.topic(name), dryRun);
    }

    /** As {@link #handle(String, boolean)}; another topic that has got the name meanwhile stays. */
    public CompletableFuture<Answer<RegisteredTopic>> handle(UUID id, boolean dryRun) {
        return handle(() -> metadata.topic(id), dryRun);
    }

    private CompletableFuture<Answer<RegisteredTopic>> handle(
            Supplier<CompletableFuture<Answer<RegisteredTopic>>> topic, boolean dryRun) {
        Optional<Refusal> closed = gate.refusal();
        if (closed.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(closed.get()));
        }
        return topic.get().thenCompose(found -> {
            if (found instanceof Answer.Given<RegisteredTopic> given) {
                return delete(given.value(), dryRun);
            }
            return CompletableFuture.completedFuture(found);
        });
    }

    private CompletableFuture<Answer<RegisteredTopic>> delete(RegisteredTopic topic, boolean dryRun) {
        var command = Commands.deleteTopic(topic.id());
        return (dryRun ? metadata.dryRun(command) : metadata.change(command)).thenApply(answer -> {
            if (answer instanceof Answer.Refused<MetadataImage> refused) {
                return refused.as();
            }
            return Answer.of(topic);
        });
    }
}
