package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.TopicRules;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.RaftMember;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Describes the cluster from this node's copy of the metadata. Before a topic counts as unknown, it is looked up again
 * in an up-to-date image.
 *
 * <p>Thread-safe.
 */
public final class MetadataHandler {
    private static final int MOST_NAMES = 10_000;

    private final String clusterId;
    private final int nodeId;
    private final List<RaftMember> founders;
    private final MetadataAccess metadata;
    private final TopicDescriber describer;
    private final ServingGate gate;

    public MetadataHandler(
            String clusterId,
            int nodeId,
            List<RaftMember> founders,
            MetadataAccess metadata,
            TopicDescriber describer,
            ServingGate gate) {
        this.clusterId = clusterId;
        this.nodeId = nodeId;
        this.founders = founders;
        this.metadata = metadata;
        this.describer = describer;
        this.gate = gate;
    }

    /** @param names empty for all topics */
    public CompletableFuture<Answer<ClusterStatus>> handle(List<String> names) {
        Optional<Refusal> refusal = gate.refusal().or(() -> check(names));
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(refusal.get()));
        }
        MetadataImage image = metadata.image();
        if (image.topics().keySet().containsAll(names)) {
            return CompletableFuture.completedFuture(Answer.of(describe(image, names)));
        }
        // If the metadata group cannot be reached, an older image is better than no answer.
        return metadata.caughtUp()
                .exceptionally(failure -> metadata.image())
                .thenApply(fresh -> Answer.of(describe(fresh, names)));
    }

    /** As {@link #handle}, with everything that was committed when this was called. */
    public CompletableFuture<Answer<ClusterStatus>> upToDate(List<String> names) {
        Optional<Refusal> refusal = gate.refusal().or(() -> check(names));
        return refusal.isPresent()
                ? CompletableFuture.completedFuture(Answer.refused(refusal.get()))
                : metadata.freshImage()
                        .thenApply(fresh -> fresh instanceof Answer.Given<MetadataImage> given
                                ? Answer.of(describe(given.value(), names))
                                : ((Answer.Refused<MetadataImage>) fresh).as());
    }

    private static Optional<Refusal> check(List<String> names) {
        return names.size() <= MOST_NAMES
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.LIMIT_EXCEEDED,
                        names.size() + " names of topics are more than " + MOST_NAMES,
                        "ask for all topics instead, by naming none"));
    }

    private ClusterStatus describe(MetadataImage image, List<String> names) {
        Collection<String> asked = names.isEmpty() ? image.topics().keySet() : names;
        return new ClusterStatus(
                clusterId,
                nodeId,
                metadata.leaderId(),
                image.version(),
                image.nodes().values().stream()
                        .map(node -> new ClusterStatus.MemberNode(
                                node, image.membership().state(node.nodeId())))
                        .toList(),
                founders.stream()
                        .filter(founder -> image.node(founder.nodeId()).isEmpty()
                                && !image.membership().removed().containsKey(founder.nodeId()))
                        .toList(),
                asked.stream()
                        .map(name -> new ClusterStatus.NamedTopic(name, describe(image, name)))
                        .toList(),
                ReplicaMoveStatus.underWay(image));
    }

    private Answer<TopicStatus> describe(MetadataImage image, String name) {
        return image.topic(name)
                .map(topic -> Answer.of(describer.describe(image, topic)))
                .orElseGet(() -> Answer.refused(
                        TopicRules.unknownTopic(name, image.topics().keySet())));
    }
}
