package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.CreateTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Creates topics. Answers once this node's copy of the metadata has the new topic.
 *
 * <p>Thread-safe.
 */
public final class CreateTopicHandler {
    /**
     * @param partitions 0: the cluster's default
     * @param replicationFactor 0: the cluster's default
     * @param dryRun check only
     * @param assignments the nodes of each partition, the preferred leader first; empty: the cluster chooses them
     */
    public record NewTopic(
            String name,
            int partitions,
            int replicationFactor,
            Map<String, String> configs,
            boolean dryRun,
            List<List<Integer>> assignments) {
        public NewTopic(
                String name, int partitions, int replicationFactor, Map<String, String> configs, boolean dryRun) {
            this(name, partitions, replicationFactor, configs, dryRun, List.of());
        }
    }

    /** For topics whose request does not say. */
    public record Defaults(int partitions, int replicationFactor) {}

    private final Defaults defaults;
    private final MetadataAccess metadata;
    private final TopicDescriber describer;
    private final ServingGate gate;
    private final InstantSource clock;
    private final Supplier<UUID> ids;

    /** @param ids random UUIDs for new topics */
    public CreateTopicHandler(
            Defaults defaults,
            MetadataAccess metadata,
            TopicDescriber describer,
            ServingGate gate,
            InstantSource clock,
            Supplier<UUID> ids) {
        this.defaults = defaults;
        this.metadata = metadata;
        this.describer = describer;
        this.gate = gate;
        this.clock = clock;
        this.ids = ids;
    }

    public CompletableFuture<Answer<TopicStatus>> handle(NewTopic asked) {
        Optional<Refusal> closed = gate.refusal();
        if (closed.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(closed.get()));
        }
        var command = Commands.createTopic(
                PartitionId.toTopicId(ids.get()),
                asked.name(),
                asked.partitions() == 0 ? defaults.partitions() : asked.partitions(),
                asked.replicationFactor() == 0 ? defaults.replicationFactor() : asked.replicationFactor(),
                asked.configs(),
                clock.millis(),
                asked.assignments());
        return (asked.dryRun() ? metadata.dryRun(command) : metadata.change(command))
                .thenApply(answer -> describe(answer, command.getCreateTopic()));
    }

    private Answer<TopicStatus> describe(Answer<MetadataImage> answer, CreateTopic command) {
        if (answer instanceof Answer.Refused<MetadataImage> refused) {
            return refused.as();
        }
        if (answer instanceof Answer.Given<MetadataImage> given) {
            return given.value()
                    .topic(ByteStrings.uuid(command.getTopicId()))
                    .map(topic -> Answer.of(describer.describe(given.value(), topic)))
                    .orElseGet(() -> Answer.refused(
                            ErrorCode.UNKNOWN_TOPIC,
                            "topic \"" + command.getName() + "\" was created, and deleted at once by another client",
                            ""));
        }
        throw new AssertionError(answer);
    }
}
