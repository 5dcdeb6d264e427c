package io.raftlog.broker.storage;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.log.Throttle;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LogMaintainer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Retention, compaction and scrubbing of the replicas on this node, each on its own thread.
 *
 * <p>Thread-safe.
 */
public final class LogMaintenance implements AutoCloseable {
    /** How soon trimmed or expired segments are deleted once the Raft log no longer refers to them. */
    private static final Duration DELETE_EVERY = Duration.ofSeconds(5);

    /** For the keys of the partition that is being compacted: 30 bytes each. With more keys it takes several passes. */
    private static final int COMPACTION_MEMORY_BYTES = 32 << 20;
    /** Over all partitions. */
    private static final long SCRUB_BYTES_PER_SECOND = 16 << 20;

    private final OpenReplicas replicas;
    private final LogRetention upkeep;
    private final Duration retentionInterval;
    /** When retention runs next. Written before its thread starts, then only by that thread. */
    private volatile long retainNanos;

    private final PeriodicTask retaining;
    private final PeriodicTask compacting;
    private final PeriodicTask scrubbing;

    /**
     * @param clock for the age of records
     * @param reports receives damaged replicas
     */
    public LogMaintenance(
            NodeConfig config,
            LatestMetadata images,
            OpenReplicas replicas,
            InstantSource clock,
            Consumer<Command> reports) {
        NodeConfig.Upkeep settings = config.upkeep();
        this.replicas = replicas;
        this.upkeep = new LogRetention(
                replicas::maintainer, LogPolicies.nodeDefaults(config), settings.producerSilence(), clock);
        this.retentionInterval = settings.retentionInterval();
        this.retaining = new PeriodicTask("retention", () -> retain(images.latest()));
        CompactionScheduler compactions = new CompactionScheduler(
                replicas::maintainer,
                () -> new LogCleaner(COMPACTION_MEMORY_BYTES, new Throttle(settings.compactionBytesPerSecond())),
                settings.compactionInterval(),
                clock);
        this.compacting = new PeriodicTask("compaction", () -> compactions.pass(images.latest()));
        ReplicaScrubber scrub = new ReplicaScrubber(
                config.nodeId(),
                replicas::replicas,
                reports,
                settings.scrubInterval(),
                new Throttle(SCRUB_BYTES_PER_SECOND),
                System::nanoTime);
        this.scrubbing = new PeriodicTask("scrub", () -> scrub.pass(images.latest()));
    }

    public void start() {
        // Not at once after the start: the operator can still save records by altering the topic.
        retainNanos = System.nanoTime() + retentionInterval.toNanos();
        retaining.wake();
        compacting.wake();
        scrubbing.wake();
    }

    private Duration retain(MetadataImage image) {
        if (System.nanoTime() - retainNanos >= 0) {
            upkeep.pass(image);
            retainNanos = System.nanoTime() + retentionInterval.toNanos();
        } else {
            upkeep.delete(image);
        }
        return retentionInterval.compareTo(DELETE_EVERY) < 0 ? retentionInterval : DELETE_EVERY;
    }

    /** Applies the topic settings in this image to the replicas. */
    public void follow(MetadataImage image) {
        upkeep.follow(image);
    }

    /** Starts a compaction now, at a user's request. */
    public void compactSoon() {
        compacting.wake();
    }

    /** The maintainer of a replica that serves. */
    public Optional<LogMaintainer> maintainer(PartitionId id) {
        return replicas.maintainer(id);
    }

    @Override
    public void close() {
        // The interrupt stops them; they use no interruptible file channel.
        compacting.breakOff();
        scrubbing.breakOff();
        retaining.close();
    }
}
