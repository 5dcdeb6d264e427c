package io.raftlog.broker.storage;

import io.raftlog.broker.runtime.FullPass;
import io.raftlog.log.LogPolicy;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LogMaintainer;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retention of the replicas on this node: passes the topic settings to them, and deletes old segments.
 *
 * <p>Confined to one thread, except {@link #applyConfigs}.
 */
final class LogRetention {
    private static final Logger LOG = LoggerFactory.getLogger(LogRetention.class);

    private final Function<PartitionId, Optional<LogMaintainer>> maintainers;
    private final Map<String, String> nodeDefaults;

    private final InstantSource clock;
    /** The last failure of each replica, so that a recurring failure is logged only once. */
    private final Map<PartitionId, String> failing = new HashMap<>();

    /** The replicas whose deletion was blocked, or has failed, at their last visit. */
    private final Set<PartitionId> unfinished = new HashSet<>();

    private final FullPass fullPass = new FullPass();

    /** @param maintainers finds the maintainer of an open replica */
    LogRetention(
            Function<PartitionId, Optional<LogMaintainer>> maintainers,
            Map<String, String> nodeDefaults,
            InstantSource clock) {
        this.maintainers = maintainers;
        this.nodeDefaults = Map.copyOf(nodeDefaults);

        this.clock = clock;
    }

    /** Applies the topic settings in this image to the replicas of these partitions. */
    void applyConfigs(MetadataImage image, Collection<PartitionId> partitions) {
        Map<UUID, Function<PartitionId, LogPolicy>> policies = new HashMap<>();
        for (PartitionId id : partitions) {
            image.topic(id.topicId())
                    .map(topic -> policies.computeIfAbsent(topic.id(), first -> LogPolicies.of(topic, nodeDefaults)))
                    .ifPresent(policy ->
                            maintainers.apply(id).ifPresent(maintainer -> maintainer.setPolicy(policy.apply(id))));
        }
    }

    /** Applies retention on every replica. */
    void run(MetadataImage image) {
        long nowMs = clock.millis();
        visit(image, partitionsOf(image), maintainer -> maintainer.applyRetention(nowMs));
    }

    /**
     * Deletes segments below the log start offset that the Raft log no longer refers to. Between full passes it visits
     * only the replicas whose deletion is blocked or has failed, and the busy ones, because a command moves the offset.
     */
    void delete(MetadataImage image, Set<PartitionId> busy, long nowNanos) {
        Set<PartitionId> due = new HashSet<>(unfinished);
        due.addAll(busy);
        if (fullPass.isDue(nowNanos)) {
            due.addAll(partitionsOf(image));
        }
        visit(image, due, LogMaintainer::deleteBelowStart);
    }

    /** The work on one replica. */
    private interface Task {
        void run(LogMaintainer maintainer) throws IOException;
    }

    private static List<PartitionId> partitionsOf(MetadataImage image) {
        return image.topics().values().stream()
                .flatMap(RegisteredTopic::partitionIds)
                .toList();
    }

    private void visit(MetadataImage image, Collection<PartitionId> partitions, Task task) {
        for (PartitionId id : partitions) {
            unfinished.remove(id);
            maintainers.apply(id).filter(open -> image.contains(id)).ifPresent(open -> runTask(task, image, id, open));
        }
        failing.keySet().retainAll(unfinished);
    }

    private void runTask(Task task, MetadataImage image, PartitionId id, LogMaintainer maintainer) {
        try {
            // This is read first, so that a purge during the task cannot leave segments behind.
            if (maintainer.isDeletionBlocked()) {
                unfinished.add(id);
            }
            task.run(maintainer);
            failing.remove(id);
        } catch (IOException | RuntimeException e) {
            unfinished.add(id);
            if (!Objects.equals(failing.put(id, e.toString()), e.toString())) {
                LOG.warn("retention of {} failed; it will be retried", image.nameOf(id), e);
            }
        }
    }
}
