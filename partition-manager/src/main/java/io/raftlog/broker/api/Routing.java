package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.PartitionLeaders;
import io.raftlog.broker.runtime.LeaderRedirect;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.remote.DownloadPendingException;
import io.raftlog.log.remote.RemoteReadException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.LocalPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Finds the local replica for a request, or creates the error that redirects the client to another node.
 *
 * <p>Thread-safe.
 */
public final class Routing {
    /** A search needs a few downloads, but waits in short steps while the cache is full. */
    private static final int MAX_DOWNLOAD_WAITS = 100;

    private final int nodeId;
    private final LocalPartitions partitions;
    private final MetadataAccess metadata;
    private final PartitionLeaders leaders;

    public Routing(int nodeId, LocalPartitions partitions, MetadataAccess metadata, PartitionLeaders leaders) {
        this.nodeId = nodeId;
        this.partitions = partitions;
        this.metadata = metadata;
        this.leaders = leaders;
    }

    Optional<LocalPartition> find(PartitionId id) {
        return partitions.find(id);
    }

    Collection<LocalPartition> all() {
        return partitions.all();
    }

    MetadataImage image() {
        return metadata.image();
    }

    /** Runs an action on the local replica, or fails with the reason why there is none. */
    <T> CompletableFuture<T> withReplica(PartitionId id, Function<LocalPartition, CompletableFuture<T>> action) {
        return find(id).map(action).orElseGet(() -> noReplica(id).thenCompose(RequestException::toFuture));
    }

    /** Returns whether the local replica is running but knows no other leader to which clients could be redirected. */
    boolean isLeaderless(LocalPartition partition) {
        return partition.status().isPresent() && redirect(partition.id()).isEmpty();
    }

    /** Returns the result of a successful append. Throws if the append was refused. */
    AppendResult.Appended appended(LocalPartition partition, AppendResult result) {
        if (result instanceof AppendResult.Refused refused) {
            throw failure(partition.id(), refused.refusal());
        }
        return (AppendResult.Appended) result;
    }

    /** Converts a refusal to an exception, and adds a redirect to the leader if the client should retry there. */
    RequestException failure(PartitionId id, Refusal refusal) {
        boolean moved = refusal.code() == ErrorCode.NOT_LEADER || refusal.code() == ErrorCode.LEADERSHIP_LOST;
        // A replica does not know the name of its topic.
        return moved
                ? new RequestException(
                        new Refusal(refusal.code(), name(id) + ": " + refusal.message(), refusal.hint()), redirect(id))
                : new RequestException(refusal);
    }

    /** Returns the error for a failed read of the local replica. The read has started a repair if the replica is damaged. */
    RequestException unreadable(PartitionId id, UncheckedIOException failure) {
        if (failure.getCause() instanceof RemoteReadException) {
            // The cause names the bucket, which is not the caller's business.
            return new RequestException(
                    ErrorCode.BUCKET_UNAVAILABLE,
                    "node " + nodeId + " cannot read the requested records of " + name(id) + " from the bucket now",
                    "retry; if it lasts, see why: raftlog cluster health");
        }
        if (!(failure.getCause() instanceof CorruptLogException)) {
            throw failure;
        }
        return new RequestException(
                ErrorCode.RECORDS_DAMAGED,
                "the replica of " + name(id) + " on node " + nodeId + " is damaged at the requested records",
                "retry; if they are not repaired within seconds, see why: raftlog cluster health");
    }

    /** Runs a read of the local replica, and repeats it on the executor whenever it has had to wait for a download. */
    <T> CompletableFuture<T> read(PartitionId id, Supplier<CompletableFuture<T>> read, Executor executor) {
        return read(id, read, executor, MAX_DOWNLOAD_WAITS);
    }

    private <T> CompletableFuture<T> read(
            PartitionId id, Supplier<CompletableFuture<T>> read, Executor executor, int waits) {
        try {
            return read.get();
        } catch (UncheckedIOException e) {
            return e.getCause() instanceof DownloadPendingException pending && waits > 0
                    ? pending.ready().thenComposeAsync(ready -> read(id, read, executor, waits - 1), executor)
                    : unreadable(id, e).toFuture();
        }
    }

    RequestException notLeader(PartitionId id) {
        Optional<LeaderRedirect> redirect = redirect(id);
        String leader =
                redirect.map(known -> "node " + known.nodeId() + " does").orElse("no leader is known");
        return new RequestException(
                Refusal.of(ErrorCode.NOT_LEADER, "node " + nodeId + " does not lead " + name(id) + ", " + leader),
                redirect);
    }

    /**
     * Returns the error for a partition that has no replica on this node. The partition is reported as unknown only if
     * a fresh image lacks it too, because the client may have newer metadata from another node.
     */
    CompletableFuture<RequestException> noReplica(PartitionId id) {
        MetadataImage image = image();
        return image.contains(id) || image.deletedTopics().contains(id.topicId())
                ? CompletableFuture.completedFuture(explain(id, image))
                : metadata.freshImage()
                        .handle((fresh, failure) -> failure == null ? explain(id, fresh) : elsewhere(id));
    }

    /** The partition's name for error messages. */
    String name(PartitionId id) {
        return image().nameOf(id);
    }

    private RequestException explain(PartitionId id, MetadataImage image) {
        RegisteredTopic topic = image.topic(id.topicId()).orElse(null);
        if (topic == null) {
            boolean deleted = image.deletedTopics().contains(id.topicId());
            return new RequestException(
                    ErrorCode.UNKNOWN_TOPIC,
                    "the topic with id " + id.topicId() + (deleted ? " was deleted" : " does not exist"),
                    "see the topics: raftlog topic list");
        }
        return TopicRules.checkPartition(topic, id.partition())
                .map(RequestException::new)
                .orElseGet(() -> elsewhere(id));
    }

    private RequestException elsewhere(PartitionId id) {
        return new RequestException(
                ErrorCode.REPLICA_NOT_HERE,
                "node " + nodeId + " holds no replica of " + name(id) + " at the moment",
                "");
    }

    /**
     * The leader to redirect clients to. Empty while the local replica knows no leader. There is no fallback to the
     * leader named in other nodes' heartbeats, because that leader may have just died.
     */
    private Optional<LeaderRedirect> redirect(PartitionId id) {
        if (find(id).flatMap(LocalPartition::status)
                .filter(status -> status.leaderId() != 0)
                .isEmpty()) {
            return Optional.empty();
        }
        return leaders.find(id)
                .filter(leader -> leader.nodeId() != nodeId)
                .flatMap(leader -> image().node(leader.nodeId())
                        .map(node -> new LeaderRedirect(leader.nodeId(), node.clientAddress(), leader.epoch())));
    }
}
