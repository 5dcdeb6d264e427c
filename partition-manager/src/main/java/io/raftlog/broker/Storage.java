package io.raftlog.broker;

import com.google.common.base.Ticker;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.halt.HaltNotes;
import io.raftlog.broker.runtime.CpuLoad;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.broker.storage.DirectoryEpochs;
import io.raftlog.broker.storage.DiskSpaceGuard;
import io.raftlog.broker.storage.Founding;
import io.raftlog.broker.storage.Generation;
import io.raftlog.broker.storage.HaltHistory;
import io.raftlog.broker.storage.NativeCodecs;
import io.raftlog.broker.storage.OpenFileLimit;
import io.raftlog.broker.storage.OpenReplicas;
import io.raftlog.broker.storage.ReplicaStateLimits;
import io.raftlog.broker.storage.SeedReceiver;
import io.raftlog.broker.storage.SeedSender;
import io.raftlog.broker.storage.SeedThrottle;
import io.raftlog.budget.HeapShare;
import io.raftlog.common.DaemonThreads;
import io.raftlog.log.IndexBudget;
import io.raftlog.log.LogSettings;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.FileCache;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.RemoteCache;
import io.raftlog.metadata.ReplicationQuota;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.ProposalRounds;
import io.raftlog.raft.FailStop;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/**
 * The storage components of a node: its data directory, the replicas in it, and its disk space.
 *
 * <p>Thread-safe.
 *
 * @param halts the history of this node's earlier halts
 * @param failStop halts the node after a fatal error
 */
record Storage(
        DataDirectory directory,
        Founding founding,
        Generation generation,
        DirectoryEpochs epochs,
        HaltHistory halts,
        FailStop failStop,
        DiskSpaceGuard space,
        Bucket bucket,
        OpenReplicas replicas,
        ReplicaStateLimits state) {
    private static final Duration INDEX_BUDGET_INTERVAL = Duration.ofSeconds(5);
    private static final int MAX_SEED_DOWNLOADS = 2;

    /** Opens and locks the data directory. Replicas are opened later, together with their Raft groups. */
    static Storage open(NodeContext node, Disk disk, Function<HaltNotes, FailStop> halting) throws NodeStartException {
        NodeConfig config = node.config();
        DataDirectory directory = node.resources().add(DataDirectory.open(config, disk));
        Generation generation = Generation.open(config.nodeId(), disk, directory.root(), directory::hasData);
        HaltHistory halts = HaltHistory.open(directory, config.nodeId());
        node.notices().add(halts::notices);
        FailStop failStop = halting.apply(halts.notes());
        node.security().follow(node.images(), directory.directoryId(), failStop);
        List<StatusNotice> codecs = NativeCodecs.prepare(config.nodeId(), directory.nativeLibraries());
        node.notices().add(() -> codecs);
        DiskSpaceGuard space = DiskSpaceGuard.open(directory.root(), config.disk());
        node.notices().add(space::notices);
        ExecutorService downloads =
                Executors.newFixedThreadPool(MAX_SEED_DOWNLOADS, DaemonThreads.numbered("raftlog-seeds"));
        node.resources().add(downloads::shutdown);
        // A throttled download may take days, so repairs must not wait for its thread.
        ExecutorService throttledDownloads =
                Executors.newFixedThreadPool(MAX_SEED_DOWNLOADS, DaemonThreads.numbered("raftlog-throttled-seeds"));
        node.resources().add(throttledDownloads::shutdown);
        Function<PartitionId, Executor> downloadsOf =
                id -> ReplicationQuota.mayThrottle(node.images().latest(), id) ? throttledDownloads : downloads;
        var files = new FileCache(OpenFileLimit.now().sealedSegments());
        // The indexes get half of the heap share. The other half is for the segment objects.
        var indexes = new IndexBudget(HeapShare.SEGMENTS.bytes() / 2);
        var state = new ReplicaStateLimits(
                config.maintenance().producerIdExpiration(),
                Runtime.getRuntime().maxMemory());
        Bucket bucket = node.resources()
                .add(new Bucket(
                        config.remote()::open, new RemoteCache(config.remote().downloadBytesPerSecond())));
        OpenReplicas replicas = new OpenReplicas(
                directory,
                new PartitionReplica.Settings(
                        new LogSettings(
                                config.storage().segmentBytes(), LogSettings.INDEX_INTERVAL_BYTES, files, indexes),
                        state.producers()::throttleOf,
                        proposalRounds(node),
                        bucket),
                node.threads().commits(),
                new PartitionReplica.Seeds(
                        disk,
                        new SeedReceiver(
                                node.peerPort(),
                                SeedSender.PARTITIONS,
                                new SeedThrottle(ReplicationQuota.FOLLOWER, config.nodeId(), node.images()::latest)
                                        ::of),
                        space,
                        downloadsOf),
                node.meter());
        node.resources()
                .add(node.tasks().create("replica-state", () -> state.update(replicas, System.nanoTime())))
                .wake();
        node.resources()
                .add(node.tasks().create("index-budget", () -> {
                    indexes.enforce();
                    return INDEX_BUDGET_INTERVAL;
                }))
                .wake();
        node.measure(HeapShare.PRODUCERS, () -> state.producers().held().total());
        node.budgetWatch()
                .add(() -> state.producers()
                        .held()
                        .pressure(
                                HeapShare.PRODUCERS,
                                id -> node.images().latest().topic(id).map(topic -> topic.name()),
                                "reuse producers instead of starting new ones, or raise the heap on every node"));
        node.watch(
                HeapShare.SEGMENTS,
                () -> ReplicaStateLimits.segmentBytes(replicas),
                "raise segment.bytes and segment.ms of topics with many segments, or raise the heap");
        var epochs = new DirectoryEpochs(disk, directory.raft(), directory.hasData());
        var founding = new Founding(
                config.nodeId(),
                disk,
                directory.root(),
                () -> directory.hasData() || generation.current() != 0 || epochs.remembersPeers(),
                Ticker.systemTicker());
        return new Storage(directory, founding, generation, epochs, halts, failStop, space, bucket, replicas, state);
    }

    private static ProposalRounds proposalRounds(NodeContext node) {
        var load = new CpuLoad(
                ManagementFactory.getOperatingSystemMXBean(),
                System::nanoTime,
                node.threads().requests());
        return new ProposalRounds(
                load::isSaturated,
                System::nanoTime,
                (round, nanos) -> node.threads().timer().after(Duration.ofNanos(nanos), round));
    }
}
