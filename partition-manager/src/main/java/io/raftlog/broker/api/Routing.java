package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.LeaderRedirect;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.format.Format;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;

/**
 * Explains why a partition cannot be served here, and where it can.
 *
 * <p>Thread-safe.
 */
public final class Routing {
    private final int nodeId;
    private final LocalPartitions partitions;
    private final MetadataAccess metadata;
    private final IntPredicate suspected;

    /** @param suspected nodes that are suspected: no client is redirected to them */
    public Routing(int nodeId, LocalPartitions partitions, MetadataAccess metadata, IntPredicate suspected) {
        this.nodeId = nodeId;
        this.partitions = partitions;
        this.metadata = metadata;
        this.suspected = suspected;
    }

    Optional<LocalPartition> find(PartitionId id) {
        return partitions.find(id);
    }

    /**
     * Whether there is no leader to name: none is known, it is suspected, or this node is the leader and not ready yet.
     */
    boolean isLeaderless(LocalPartition partition) {
        return partition.status().filter(status -> leaderHint(status).isEmpty()).isPresent();
    }

    /** Adds the leader to a refusal for which that helps. */
    <T> Answer<T> refused(LocalPartition partition, Refusal refusal) {
        boolean elsewhere = refusal.code() == ErrorCode.NOT_LEADER || refusal.code() == ErrorCode.LEADERSHIP_LOST;
        return new Answer.Refused<>(
                refusal, elsewhere ? partition.status().flatMap(this::leaderHint) : Optional.empty());
    }

    <T> Answer<T> notLeader(LocalPartition partition) {
        Optional<LeaderRedirect> hint = partition.status().flatMap(this::leaderHint);
        String leader = hint.map(known -> "node " + known.nodeId() + " does").orElse("no leader is known");
        return new Answer.Refused<>(
                Refusal.of(
                        ErrorCode.NOT_LEADER,
                        "node " + nodeId + " does not lead " + name(partition.id()) + ", " + leader),
                hint);
    }

    /**
     * Why this node has no replica of a partition. Before the partition counts as unknown, the metadata group is asked:
     * the client may have heard of it from a node that is ahead.
     */
    <T> CompletableFuture<Answer<T>> notHere(PartitionId id) {
        if (known(id, metadata.image()) || metadata.image().deletedTopics().contains(id.topicId())) {
            return CompletableFuture.completedFuture(Answer.refused(explain(id, metadata.image())));
        }
        return metadata.caughtUp()
                .handle((image, failure) -> Answer.refused(image == null ? elsewhere(id) : explain(id, image)));
    }

    /** The partition's name for users, if the metadata has one. */
    String name(PartitionId id) {
        return metadata.image()
                .topic(id.topicId())
                .map(topic -> topic.name() + "/" + id.partition())
                .orElseGet(id::toString);
    }

    Optional<RegisteredTopic> topic(PartitionId id) {
        return metadata.image().topic(id.topicId());
    }

    /** Why batches with gaps cannot be appended yet: a node of an older version takes them for damaged. */
    Optional<Refusal> upgrading() {
        int level = metadata.image().level();
        return level == Format.NEWEST_LEVEL
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.LEVEL_TOO_LOW,
                        "the cluster is at level " + level + ", and copies of records need level "
                                + Format.NEWEST_LEVEL,
                        "finish the upgrade first: raftlog cluster upgrade"));
    }

    private static boolean known(PartitionId id, MetadataImage image) {
        return image.topic(id.topicId())
                .filter(topic -> id.partition() < topic.partitions().size())
                .isPresent();
    }

    private Refusal explain(PartitionId id, MetadataImage image) {
        RegisteredTopic topic = image.topic(id.topicId()).orElse(null);
        if (topic == null) {
            boolean deleted = image.deletedTopics().contains(id.topicId());
            return new Refusal(
                    ErrorCode.UNKNOWN_TOPIC,
                    "the topic with id " + id.topicId() + (deleted ? " was deleted" : " does not exist"),
                    "see the topics: raftlog topic list");
        }
        if (id.partition() >= topic.partitions().size()) {
            return new Refusal(
                    ErrorCode.UNKNOWN_PARTITION,
                    "topic \"" + topic.name() + "\" has partitions 0 to "
                            + (topic.partitions().size() - 1) + ", not " + id.partition(),
                    "see them: raftlog topic describe " + topic.name());
        }
        return elsewhere(id);
    }

    private Refusal elsewhere(PartitionId id) {
        return Refusal.of(
                ErrorCode.REPLICA_NOT_HERE, "node " + nodeId + " holds no replica of " + name(id) + " at the moment");
    }

    private Optional<LeaderRedirect> leaderHint(PartitionReplica.Status status) {
        if (status.leaderId() == nodeId || suspected.test(status.leaderId())) {
            return Optional.empty();
        }
        return metadata.image()
                .node(status.leaderId())
                .map(RegisteredNode::clientAddress)
                .map(address -> new LeaderRedirect(status.leaderId(), address, status.leaderEpoch()));
    }
}
