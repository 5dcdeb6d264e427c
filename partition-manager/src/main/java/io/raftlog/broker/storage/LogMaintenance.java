package io.raftlog.broker.storage;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.Sets;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.runtime.PeriodicTask;
import io.raftlog.broker.runtime.PeriodicTasks;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.budget.HeapShare;
import io.raftlog.log.Throttle;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.remote.Bucket;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LogMaintainer;
import io.raftlog.protocol.v1.SkipLostRecordsRequest;
import io.raftlog.raft.PeerPort;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs retention, compaction, tiering, the scrub, repairs and the deletion of retired copies for the replicas on this node. Each has its own thread.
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
     * The memory for the keys of the partition that is being compacted, at 30 bytes per key. The keys of a partition with more
     * are spilled to the disk.
     */
    private static final int COMPACTION_MEMORY_BYTES = (int) Math.min(HeapShare.COMPACTION.bytes(), 32 << 20);
    /**
     * The Raft groups and the other nodes, as the scrub, repairs and tiering need them.
     *
     * @param isDown whether the failure detector suspects a node
     * @param leaders the node that leads a partition, if it is another one
     * @param reports receives the requests to rebuild a replica
     * @param scrub see {@link io.raftlog.raft.host.RaftHost#scrub}
     */
    public record Cluster(
            PeerPort port,
            IntPredicate isDown,
            Function<PartitionId, Optional<Integer>> leaders,
            Consumer<Command> reports,
            UUID metadataGroup,
            BooleanSupplier leadsMetadata,
            Function<UUID, List<String>> scrub) {}

    /**
     * What {@link #skip} may do.
     *
     * @param offsets only batches in this range are given up
     * @param apply false to change nothing
     * @param force whether to go on although some nodes do not respond
     * @param onlyWithAborts whether to change nothing if a lost batch may be an abort marker that this replica knows nothing about
     * @param transactions the outcome of the transactions that such a marker may have ended
     */
    public record SkipRequest(
            Range<Long> offsets,
            boolean apply,
            boolean force,
            boolean onlyWithAborts,
            SkipLostRecordsRequest.Outcome transactions) {}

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
    private final ReplicaRepairer repairer;
    private final PeriodicTask repairTask;
    private final int nodeId;
    private final RetiredCopies retired;
    private final PeriodicTask retirementTask;
    private final Tiering tiering;
    private final PeriodicTask tieringTask;
    private final List<PeerPort.Registration> registrations;

    /**
     * @param busy supplies the partitions that have applied commands lately
     * @param clock determines the age of records
     * @param bulk the executor on which large batches are compacted
     */
    public LogMaintenance(
            NodeConfig config,
            LatestMetadata images,
            DataDirectory directory,
            OpenReplicas replicas,
            DiskSpaceGuard space,
            Bucket bucket,
            Supplier<Set<PartitionId>> busy,
            InstantSource clock,
            PeriodicTasks tasks,
            Executor bulk,
            Cluster cluster) {
        NodeConfig.Maintenance settings = config.maintenance();
        this.replicas = replicas;
        this.busy = busy;
        this.retention = new LogRetention(replicas::maintainer, LogPolicies.nodeDefaults(config), clock);
        this.retentionInterval = settings.retentionInterval();
        this.retentionTask =
                tasks.create("retention", () -> images.isTrusted() ? retain(images.latest()) : HOLD_BACKOFF);
        CompactionScheduler compactions = new CompactionScheduler(
                replicas::maintainer,
                () -> new LogCleaner(
                        COMPACTION_MEMORY_BYTES,
                        new Throttle(settings.compactionBytesPerSecond()),
                        bulk,
                        // The other half is left for the rewritten segments and for new records.
                        () -> (space.free() - space.needed()) / 2),
                settings.compactionInterval(),
                clock);
        this.compactionTask =
                tasks.create("compaction", () -> images.isTrusted() ? compactions.run(images.latest()) : HOLD_BACKOFF);
        var pace = new ReplicaScrubber.Pace(
                settings.scrubInterval(),
                new Throttle(ReplicaScrubber.MIN_BYTES_PER_SECOND),
                new Throttle(config.limits().seedBytesPerSecond()));
        this.scrub = new ReplicaScrubber(
                replicas::replicas,
                new ReplicaScrubber.RaftFiles(cluster.metadataGroup(), cluster.scrub()),
                directory.disk(),
                directory.scrubProgress(),
                pace,
                clock,
                System::nanoTime);
        this.scrubTask = tasks.create("scrub", scrub::run);
        var peers = new RepairPeers(config.nodeId(), cluster.port(), cluster.isDown(), directory, replicas);
        this.repairer = new ReplicaRepairer(
                config.nodeId(), replicas, directory, peers, images::latest, cluster.reports(), System::nanoTime);
        this.repairTask = tasks.create("repair-batches", repairer::run);
        this.nodeId = config.nodeId();
        this.tiering = new Tiering(
                nodeId,
                directory.directoryId(),
                config.remote(),
                bucket,
                images,
                replicas,
                peers,
                space,
                cluster,
                clock,
                System::nanoTime);
        this.tieringTask = tasks.create("tiering", tiering::run);
        this.retired = new RetiredCopies(
                directory,
                replicas,
                scrub,
                tiering::verify,
                images,
                cluster.port(),
                cluster.leaders(),
                System::nanoTime);
        this.retirementTask = tasks.create("retired-copies", retired::run);
        this.registrations = List.of(peers.serve(), retired.serve(), tiering.serve());
    }

    public void start() {
        // Delay the first run, so that an operator has time to raise a topic's retention before records are deleted.
        nextRetentionNanos = System.nanoTime() + retentionInterval.toNanos();
        retentionTask.wake();
        compactionTask.wake();
        scrubTask.wake();
        repairTask.wake();
        retirementTask.wake();
        tieringTask.wake();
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

    /**
     * The partitions whose replica on this node is damaged, unless the other replicas are known to lack the same batches, and those that have
     * had trouble with the bucket for at least this long.
     */
    public Set<PartitionId> betterLedElsewhere(Duration bucketTrouble) {
        return Sets.union(repairer.betterLedElsewhere(), tiering.troubled(bucketTrouble));
    }

    /** See {@link io.raftlog.log.remote.RemoteCache#downloadedBytes}. */
    public long downloadedBytes() {
        return tiering.downloadedBytes();
    }

    /** The number of replicas on this node with known damage. */
    public int damagedCount() {
        return repairer.damagedCount();
    }

    /** The time since the scrub has checked the data that has waited longest. */
    public Duration oldestUnchecked() {
        return scrub.oldestUnchecked();
    }

    public List<StatusNotice> notices() {
        return Stream.of(repairer.notices(), retired.notices(nodeId), tiering.notices())
                .flatMap(List::stream)
                .toList();
    }

    /**
     * Replaces the damaged batches of this node's replica that no node has an intact copy of by empty ones, so that consumers pass them.
     * All nodes are asked for them once more first.
     *
     * @return the offsets that are given up; none if this node has no open replica. Fails with a {@link
     *     io.raftlog.broker.runtime.RequestException} if they are not
     */
    public CompletableFuture<RangeSet<Long>> skip(PartitionId id, SkipRequest request) {
        CompletableFuture<RangeSet<Long>> skipped = repairer.skip(id, request);
        repairTask.wake();
        return skipped;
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
        // Interrupting compaction, the scrub and repairs is safe, because they use no interruptible file channel.
        compactionTask.interrupt();
        scrubTask.interrupt();
        scrub.save();
        registrations.forEach(PeerPort.Registration::close);
        repairTask.interrupt();
        tieringTask.interrupt();
        tiering.close();
        retirementTask.close();
        retentionTask.close();
    }
}
