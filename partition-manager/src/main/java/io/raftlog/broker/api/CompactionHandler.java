package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LogMaintainer;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.protocol.v1.GetCompactionRequest;
import io.raftlog.protocol.v1.GetCompactionResponse;
import io.raftlog.protocol.v1.ReplicaCompaction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * Reports the compaction progress of this node's replicas of a topic, and starts a compaction on request.
 *
 * <p>Thread-safe. It reads small files on the calling thread.
 */
public final class CompactionHandler {
    private final MetadataAccess metadata;
    private final Function<PartitionId, Optional<LogMaintainer>> maintainers;
    private final Runnable wakeCompactor;
    private final InstantSource clock;

    /** @param maintainers finds a partition's log maintainer; empty if this node has no open replica of it */
    public CompactionHandler(
            MetadataAccess metadata,
            Function<PartitionId, Optional<LogMaintainer>> maintainers,
            Runnable wakeCompactor,
            InstantSource clock) {
        this.metadata = metadata;
        this.maintainers = maintainers;
        this.wakeCompactor = wakeCompactor;
        this.clock = clock;
    }

    public GetCompactionResponse handle(GetCompactionRequest request) {
        UUID topicId = Protos.uuid("topic_id", request.getTopicId());
        RegisteredTopic topic = metadata.image()
                .topic(topicId)
                .orElseThrow(() -> new RequestException(TopicRules.unknownTopicId(topicId)));
        if (!topic.isCompacted()) {
            throw new RequestException(
                    ErrorCode.INVALID_REQUEST,
                    "topic \"" + topic.name() + "\" is not compacted",
                    "enable compaction: "
                            + ShellCommand.of("topic alter", topic.name()).with("-c", "cleanup.policy", "compact"));
        }
        var response = GetCompactionResponse.newBuilder();
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            Optional<LogMaintainer> maintainer = maintainers.apply(topic.partitionId(partition));
            if (maintainer.isPresent()) {
                response.addReplicas(
                        progress(maintainer.get(), request.getWithoutDelay()).setPartition(partition));
            }
        }
        if (request.getWithoutDelay()) {
            wakeCompactor.run();
        }
        return response.build();
    }

    private ReplicaCompaction.Builder progress(LogMaintainer maintainer, boolean withoutDelay) {
        try {
            if (withoutDelay) {
                maintainer.compactWithoutDelay();
            }
            LogMaintainer.CompactionStatus status = maintainer.compactionStatus(clock.millis());
            return ReplicaCompaction.newBuilder()
                    .setFirstDirtyOffset(status.firstDirtyOffset())
                    .setTouchableOffset(status.touchableOffset())
                    .setHighWatermark(status.highWatermark())
                    .setRequested(status.requested())
                    .setWorking(status.working());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
