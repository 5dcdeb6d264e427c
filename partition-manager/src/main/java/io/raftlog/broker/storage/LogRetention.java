package io.raftlog.broker.storage;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LogMaintainer;
import java.io.IOException;
import java.time.Duration;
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
 * <p>Confined to one thread, except {@link #follow}.
 */
final class LogRetention {
    private static final Logger LOG = LoggerFactory.getLogger(LogRetention.class);

    private final Function<PartitionId, Optional<LogMaintainer>> maintainers;
    private final Map<String, String> nodeDefaults;
    private final Duration producerSilence;
    private final InstantSource clock;
    /** The last failure of each replica, so that a repeated one is logged once. */
    private final Map<PartitionId, String> failing = new HashMap<>();

    /**
     * @param maintainers those of the open replicas
     * @param producerSilence after which a producer is forgotten
     */
    LogRetention(
            Function<PartitionId, Optional<LogMaintainer>> maintainers,
            Map<String, String> nodeDefaults,
            Duration producerSilence,
            InstantSource clock) {
        this.maintainers = maintainers;
        this.nodeDefaults = Map.copyOf(nodeDefaults);
        this.producerSilence = producerSilence;
        this.clock = clock;
    }

    /** Applies the topic settings in this image to the replicas. */
    void follow(MetadataImage image) {
        for (RegisteredTopic topic : image.topics().values()) {
            var policy = LogPolicies.of(topic, nodeDefaults);
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                maintainers.apply(topic.partitionId(partition)).ifPresent(maintainer -> maintainer.setPolicy(policy));
            }
        }
    }

    /** Checks every replica once. */
    void pass(MetadataImage image) {
        long nowMs = clock.millis();
        each(image, maintainer -> {
            maintainer.expireProducers(System.nanoTime(), producerSilence);
            maintainer.applyRetention(nowMs);
        });
    }

    /** Deletes segments below the log start offset that the Raft log no longer refers to. */
    void delete(MetadataImage image) {
        each(image, LogMaintainer::deleteBelowStart);
    }

    /** The work on one replica. */
    private interface Task {
        void run(LogMaintainer maintainer) throws IOException;
    }

    private void each(MetadataImage image, Task task) {
        Set<PartitionId> seen = new HashSet<>();
        for (RegisteredTopic topic : image.topics().values()) {
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                PartitionId id = topic.partitionId(partition);
                LogMaintainer maintainer = maintainers.apply(id).orElse(null);
                if (maintainer != null) {
                    seen.add(id);
                    run(task, topic.name() + "/" + partition, id, maintainer);
                }
            }
        }
        failing.keySet().retainAll(seen);
    }

    private void run(Task task, String name, PartitionId id, LogMaintainer maintainer) {
        try {
            task.run(maintainer);
            failing.remove(id);
        } catch (IOException | RuntimeException e) {
            if (!Objects.equals(failing.put(id, e.toString()), e.toString())) {
                LOG.warn("retention of {} failed; it will be tried again", name, e);
            }
        }
    }
}
