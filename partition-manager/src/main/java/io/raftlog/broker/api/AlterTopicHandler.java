package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Changes the settings of a topic and adds partitions.
 *
 * <p>Thread-safe.
 */
public final class AlterTopicHandler {
    /**
     * @param partitions the new number; 0: no change
     * @param dryRun check only
     * @param assignments the nodes of each new partition, the preferred leader first; empty: the cluster chooses them
     */
    public record TopicChange(
            String name,
            Map<String, String> setConfigs,
            Set<String> unsetConfigs,
            int partitions,
            boolean acceptKeyOrderBreak,
            boolean dryRun,
            List<List<Integer>> assignments) {
        public TopicChange(
                String name,
                Map<String, String> setConfigs,
                Set<String> unsetConfigs,
                int partitions,
                boolean acceptKeyOrderBreak,
                boolean dryRun) {
            this(name, setConfigs, unsetConfigs, partitions, acceptKeyOrderBreak, dryRun, List.of());
        }
    }

    private final MetadataAccess metadata;
    private final TopicDescriber describer;
    private final ServingGate gate;

    public AlterTopicHandler(MetadataAccess metadata, TopicDescriber describer, ServingGate gate) {
        this.metadata = metadata;
        this.describer = describer;
        this.gate = gate;
    }

    public CompletableFuture<Answer<TopicStatus>> handle(TopicChange asked) {
        Optional<Refusal> closed = gate.refusal();
        if (closed.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(closed.get()));
        }
        return metadata.topic(asked.name()).thenCompose(found -> {
            if (found instanceof Answer.Given<RegisteredTopic> topic) {
                return alter(topic.value(), asked);
            }
            return CompletableFuture.completedFuture(((Answer.Refused<RegisteredTopic>) found).as());
        });
    }

    private CompletableFuture<Answer<TopicStatus>> alter(RegisteredTopic topic, TopicChange asked) {
        var command = Commands.alterTopic(
                topic.id(),
                asked.setConfigs(),
                asked.unsetConfigs(),
                asked.partitions(),
                asked.acceptKeyOrderBreak(),
                asked.assignments());
        return (asked.dryRun() ? metadata.dryRun(command) : metadata.change(command)).thenApply(answer -> {
            if (answer instanceof Answer.Given<MetadataImage> image) {
                return image.value()
                        .topic(topic.id())
                        .map(altered -> Answer.of(describer.describe(image.value(), altered)))
                        .orElseGet(() -> Answer.refused(TopicRules.unknownTopic(
                                topic.name(), image.value().topics().keySet())));
            }
            return ((Answer.Refused<MetadataImage>) answer).as();
        });
    }
}
