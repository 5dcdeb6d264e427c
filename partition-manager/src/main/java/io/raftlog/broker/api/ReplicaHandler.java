package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.storage.DiskUsage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.ActiveProducer;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Describes and trims the replicas on this node.
 *
 * <p>Thread-safe.
 */
public final class ReplicaHandler {
    public record Disk(long totalBytes, long freeBytes) {}

    /**
     * The number of concurrent trims is limited, because each trim costs a Raft entry, and
     * delays appends.
     */
    static final int MAX_TRIMS_IN_FLIGHT = 4;

    private final Map<PartitionId, Integer> trims = new ConcurrentHashMap<>();
    private final Routing routing;
    private final Path dataDirectory;

    public ReplicaHandler(Routing routing, Path dataDirectory) {
        this.routing = routing;
        this.dataDirectory = dataDirectory;
    }

    /**
     * Advances the log start offset. Fails unless this node leads the partition.
     *
     * @param beforeOffset the first offset to keep
     * @return the new log start offset
     */
    public CompletableFuture<Long> trim(PartitionId id, long beforeOffset) {
        return routing.withReplica(
                id,
                partition -> beforeOffset < 0
                        ? RequestException.invalid("offset " + beforeOffset + " is negative")
                                .toFuture()
                        : advanceLogStart(partition, beforeOffset)
                                .thenApply(result ->
                                        routing.appended(partition, result).logStartOffset()));
    }

    private CompletableFuture<AppendResult> advanceLogStart(LocalPartition partition, long offset) {
        PartitionId id = partition.id();
        CompletableFuture<AppendResult> result = trims.merge(id, 1, Integer::sum) > MAX_TRIMS_IN_FLIGHT
                ? new RequestException(
                                ErrorCode.BUSY,
                                "other trims of " + routing.name(id) + " are in flight",
                                "try again shortly")
                        .toFuture()
                : CompletableFuture.completedFuture(offset).thenCompose(partition::advanceLogStart);
        result.whenComplete(
                (done, failure) -> trims.computeIfPresent(id, (same, count) -> count == 1 ? null : count - 1));
        return result;
    }

    /**
     * Like {@link #trim}, but with the rules of Kafka's DeleteRecords: offset -1 means the high watermark, and topics
     * with {@code cleanup.policy=compact} are refused. {@link #trim} accepts such topics, because a restore needs to
     * trim them.
     */
    public CompletableFuture<Long> deleteRecords(PartitionId id, long beforeOffset) {
        if (leadingEpoch(id) == 0) {
            return routing.notLeader(id).toFuture();
        } else if (routing.image()
                .topic(id.topicId())
                .filter(RegisteredTopic::isOnlyCompacted)
                .isPresent()) {
            return new RequestException(ErrorCode.LIMIT_EXCEEDED, "the topic is only compacted", "").toFuture();
        } else if (beforeOffset < -1) {
            return new RequestException(ErrorCode.OFFSET_OUT_OF_RANGE, "the offset is negative", "").toFuture();
        }
        long highWatermark =
                status(id).map(PartitionReplica.Status::highWatermark).orElse(0L);
        return trim(id, beforeOffset < 0 ? highWatermark : beforeOffset);
    }

    /** Returns the status of the local replica; empty if this node has no running replica of the partition. */
    public Optional<PartitionReplica.Status> status(PartitionId id) {
        return routing.find(id).flatMap(LocalPartition::status);
    }

    /**
     * Validates a client's leader epoch against this node's (KIP-320). Returns no refusal if this node is not the
     * leader, because the request itself then fails with a redirect.
     */
    public Optional<Refusal> checkLeaderEpoch(PartitionId id, int epoch) {
        int leading = leadingEpoch(id);
        if (leading == 0 || leading == epoch) {
            return Optional.empty();
        }
        return Optional.of(Refusal.of(
                epoch < leading ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH,
                "the leader of " + routing.name(id) + " has epoch " + leading + ", not " + epoch));
    }

    /** The epoch in which this node leads the partition; 0 if it does not lead. */
    private int leadingEpoch(PartitionId id) {
        return routing.find(id).map(LocalPartition::leadingEpoch).orElse(0);
    }

    /** See {@link LocalPartition#producers}; empty unless this node leads the partition. */
    public Optional<Collection<ActiveProducer>> producers(PartitionId id, int maxOthers) {
        return routing.find(id)
                .filter(partition -> partition.leadingEpoch() != 0)
                .map(partition -> partition.producers(maxOthers));
    }

    /** The disk that holds the replicas. */
    public Disk disk() throws IOException {
        DiskUsage usage = DiskUsage.of(dataDirectory);
        return new Disk(usage.total(), usage.free());
    }
}
