package io.raftlog.broker.storage;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LogMaintainer;
import java.io.IOException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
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

    /** @param maintainers finds the maintainer of an open replica */
    LogRetention(
            Function<PartitionId, Optional<LogMaintainer>> maintainers,
            Map<String, String> nodeDefaults,
            InstantSource clock) {
        this.maintainers = maintainers;
        this.nodeDefaults = Map.copyOf(nodeDefaults);

        this.clock = clock;
    }

    /** Applies the topic settings in this image to the replicas. */
    void applyConfigs(MetadataImage image) {
        for (RegisteredTopic topic : image.topics().values()) {
            var policy = LogPolicies.of(topic, nodeDefaults);
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                maintainers.apply(topic.partitionId(partition)).ifPresent(maintainer -> maintainer.setPolicy(policy));
            }
        }
    }

    /** Applies retention on every replica. */
    void run(MetadataImage image) {
        long nowMs = clock.millis();
        forEachReplica(image, maintainer -> maintainer.applyRetention(nowMs));
    }

    /** Deletes segments below the log start offset that the Raft log no longer refers to. */
    void delete(MetadataImage image) {
        forEachReplica(image, LogMaintainer::deleteBelowStart);
    }

    /** The work on one replica. */
    private interface Task {
        void run(LogMaintainer maintainer) throws IOException;
    }

    private void forEachReplica(MetadataImage image, Task task) {
        Set<PartitionId> seen = new HashSet<>();
        for (RegisteredTopic topic : image.topics().values()) {
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                PartitionId id = topic.partitionId(partition);
                LogMaintainer maintainer = maintainers.apply(id).orElse(null);
                if (maintainer != null) {
                    seen.add(id);
                    runTask(task, topic.name() + "/" + partition, id, maintainer);
                }
            }
        }
        failing.keySet().retainAll(seen);
    }

    private void runTask(Task task, String name, PartitionId id, LogMaintainer maintainer) {
        try {
            task.run(maintainer);
            failing.remove(id);
        } catch (IOException | RuntimeException e) {
            if (!Objects.equals(failing.put(id, e.toString()), e.toString())) {
                LOG.warn("retention of {} failed; it will be retried", name, e);
            }
        }
    }
}
