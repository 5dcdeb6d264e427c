package io.raftlog.broker.storage;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.broker.runtime.PeriodicTasks;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.budget.HeapShare;
import io.raftlog.log.Throttle;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LogMaintainer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs retention, compaction and scrubbing for the replicas on this node. Each of the three has its own thread.
 *
 * <p>Thread-safe.
 */
public final class LogMaintenance implements AutoCloseable {
    /**
     * The interval between attempts to delete trimmed or expired segments. They can be deleted only when the Raft log
     * no longer refers to them.
     */
    private static final Duration DELETE_INTERVAL = Duration.ofSeconds(5);

    /** Retention and compaction wait while the metadata is not {@linkplain LatestMetadata#isTrusted trusted}. */
    private static final Duration HOLD_BACKOFF = Duration.ofMillis(200);

    /**
     * The memory for the keys of the partition that is being compacted, at 30 bytes per key. A partition with more keys
     * needs several passes.
     */
    private static final int COMPACTION_MEMORY_BYTES = (int) Math.min(HeapShare.COMPACTION.bytes(), 32 << 20);
    /** The scrubber's read rate, over all partitions together. */
    private static final long SCRUB_BYTES_PER_SECOND = 16 << 20;

    private final OpenReplicas replicas;
    private final Supplier<Set<PartitionId>> busy;
    private final LogRetention retention;
    private final Duration retentionInterval;
    /** The time of the next retention run. After {@link #start}, only the retention thread writes this field. */
    private volatile long nextRetentionNanos;

    private final PeriodicTask retentionTask;
    private final PeriodicTask compactionTask;
    private final ReplicaScrubber scrub;
    private final PeriodicTask scrubTask;

    /**
     * @param busy supplies the partitions that have applied commands lately
     * @param clock determines the age of records
     * @param bulk the executor on which large batches are compacted
     * @param reports receives the rebuild requests for damaged replicas
     */
    public LogMaintenance(
            NodeConfig config,
            LatestMetadata images,
            OpenReplicas replicas,
            Supplier<Set<PartitionId>> busy,
            InstantSource clock,
            PeriodicTasks tasks,
            Executor bulk,
            Consumer<Command> reports) {
        NodeConfig.Maintenance settings = config.maintenance();
        this.replicas = replicas;
        this.busy = busy;
        this.retention = new LogRetention(replicas::maintainer, LogPolicies.nodeDefaults(config), clock);
        this.retentionInterval = settings.retentionInterval();
        this.retentionTask =
                tasks.create("retention", () -> images.isTrusted() ? retain(images.latest()) : HOLD_BACKOFF);
        CompactionScheduler compactions = new CompactionScheduler(
                replicas::maintainer,
                () -> new LogCleaner(COMPACTION_MEMORY_BYTES, new Throttle(settings.compactionBytesPerSecond()), bulk),
                settings.compactionInterval(),
                clock);
        this.compactionTask =
                tasks.create("compaction", () -> images.isTrusted() ? compactions.run(images.latest()) : HOLD_BACKOFF);
        this.scrub = new ReplicaScrubber(
                config.nodeId(),
                replicas::replicas,
                reports,
                settings.scrubInterval(),
                new Throttle(SCRUB_BYTES_PER_SECOND),
                System::nanoTime);
        this.scrubTask = tasks.create("scrub", () -> scrub.run(images::latest));
    }

    public void start() {
        // Delay the first run, so that an operator has time to raise a topic's retention before records are deleted.
        nextRetentionNanos = System.nanoTime() + retentionInterval.toNanos();
        retentionTask.wake();
        compactionTask.wake();
        scrubTask.wake();
    }

    private Duration retain(MetadataImage image) {
        if (System.nanoTime() - nextRetentionNanos >= 0) {
            retention.run(image);
            nextRetentionNanos = System.nanoTime() + retentionInterval.toNanos();
        } else {
            retention.delete(image, busy.get(), System.nanoTime());
        }
        return retentionInterval.compareTo(DELETE_INTERVAL) < 0 ? retentionInterval : DELETE_INTERVAL;
    }

    /** Applies the topic settings in this image to the replicas of these partitions. */
    public void applyConfigs(MetadataImage image, Set<PartitionId> partitions) {
        retention.applyConfigs(image, partitions);
    }

    /** The partitions whose replica on this node is known to be damaged. */
    public Set<PartitionId> damaged() {
        return scrub.damage().keySet();
    }

    public List<StatusNotice> notices(MetadataImage image) {
        return scrub.notices(image);
    }

    /** Starts a compaction now, at a user's request. */
    public void compactSoon() {
        compactionTask.wake();
    }

    /** Returns the log maintainer of a replica; empty unless the replica is serving requests. */
    public Optional<LogMaintainer> maintainer(PartitionId id) {
        return replicas.maintainer(id);
    }

    @Override
    public void close() {
        // Interrupting compaction and scrubbing is safe, because they use no interruptible file channel.
        compactionTask.interrupt();
        scrubTask.interrupt();
        retentionTask.close();
    }
}
