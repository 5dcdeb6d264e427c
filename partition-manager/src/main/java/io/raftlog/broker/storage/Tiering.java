package io.raftlog.broker.storage;

import com.google.common.collect.Comparators;
import com.google.common.collect.Range;
import io.raftlog.broker.config.RemoteSettings;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.common.DaemonThreads;
import io.raftlog.log.Throttle;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.Claims;
import io.raftlog.log.remote.RemoteCache;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.TieringProgress;
import io.raftlog.partition.TieringProgress.Trouble;
import io.raftlog.partition.v1.StoredRemoteSegments;
import io.raftlog.partition.v1.UploadsRequest;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.raft.PeerPort;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a {@link TieringTask} for each tiered replica of this node, and reports trouble with the bucket. A node without tiered replicas sends no
 * request. A replica uses the bucket only if a majority of its nodes has claims there, so a node with another bucket neither uploads nor deletes.
 *
 * <p>{@link #run} is confined to one thread. The other methods are thread-safe.
 */
final class Tiering implements AutoCloseable {
    private static final PeerPort.Method<UploadsRequest, StoredRemoteSegments> UPLOADS =
            new PeerPort.Method<>("uploads", UploadsRequest.parser(), StoredRemoteSegments.parser());

    private static final int THREADS = 4;
    private static final Duration MAX_TICK = Duration.ofSeconds(1);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    /** Trouble is reported after this time, because the nodes do not write their first claims at once, and requests fail now and then. */
    private static final Duration GRACE = Duration.ofSeconds(10);

    /** Uploaded segments leave the disk at once if less than this share of it is left. */
    private static final double SHORT_SHARE = 0.1;

    private final String url;
    private final Bucket bucket;
    private final LatestMetadata images;
    private final OpenReplicas replicas;
    private final LogMaintenance.Cluster cluster;
    private final LongSupplier nanoTime;
    private final NodeClaims claims;
    private final BucketCleaner cleaner;
    private final TombstoneWriter tombstones;
    private final TieringNotices notices;
    private final TieringTask.Context context;
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            DaemonThreads.numbered("raftlog-uploads"),
            new ThreadPoolExecutor.DiscardPolicy());
    private final Map<PartitionReplica, TieringTask> tasks = new ConcurrentHashMap<>();

    /** The replicas that wait for the claims of their other nodes. */
    private final Map<PartitionReplica, Trouble> unshared = new ConcurrentHashMap<>();

    private volatile boolean trustsBucket;

    /**
     * @param directoryId names this node in its claims
     * @param clock determines the age of records
     */
    Tiering(
            int nodeId,
            UUID directoryId,
            RemoteSettings settings,
            Bucket bucket,
            LatestMetadata images,
            OpenReplicas replicas,
            RepairPeers peers,
            DiskSpaceGuard space,
            LogMaintenance.Cluster cluster,
            InstantSource clock,
            LongSupplier nanoTime) {
        this.url = settings.url();
        this.bucket = bucket;
        this.images = images;
        this.replicas = replicas;
        this.cluster = cluster;
        this.nanoTime = nanoTime;
        this.claims = new NodeClaims(directoryId, settings, bucket, nanoTime, this::forgetListings);
        this.cleaner = new BucketCleaner(settings, bucket, claims, images, cluster.leadsMetadata(), nanoTime);
        this.tombstones = new TombstoneWriter(claims.probeInterval());
        this.notices = new TieringNotices(nodeId, space, nanoTime);
        long rate = settings.uploadBytesPerSecond();
        this.context = new TieringTask.Context(
                images,
                peers,
                claims,
                rate == 0 ? _ -> true : new Throttle(rate),
                () -> new TieringProgress.Node(trustsBucket, space.isWithin(SHORT_SHARE), cleaner.sweep()),
                cleaner::needs,
                this::askLeader,
                clock,
                nanoTime);
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns the delay before the next run. */
    Duration run() {
        MetadataImage image = images.latest();
        Set<PartitionReplica> active = replicas.replicas().stream()
                .filter(replica -> replica.tiering().isActive() && image.contains(replica.id()))
                .collect(Collectors.toSet());
        endTasksExcept(active);
        unshared.keySet().retainAll(active);
        active.forEach(replica -> tasks.computeIfAbsent(replica, _ -> new TieringTask(replica, context))
                .observe());
        if (troubles().allMatch(Optional::isEmpty) && claims.outage().isEmpty()) {
            notices.sampleDisk();
        }
        boolean awaitsOthers =
                unshared.values().stream().anyMatch(trouble -> !trouble.hasLasted(GRACE, nanoTime.getAsLong()));
        Map<PartitionId, Claims.Need> needs = active.stream()
                .collect(Collectors.toMap(
                        PartitionReplica::id, replica -> replica.tiering().need()));
        if (claims.renew(needs, awaitsOthers, cleaner::hasTopicToDelete) && images.isTrusted()) {
            cleaner.run(!active.isEmpty());
            start(image);
        }
        return active.isEmpty() ? MAX_TICK : Comparators.min(MAX_TICK, claims.probeInterval());
    }

    private void endTasksExcept(Set<PartitionReplica> active) {
        // This image is read after the replicas, so it has each deletion that has closed one.
        Set<UUID> deleted = images.latest().deletedTopics();
        tasks.forEach((replica, task) -> {
            if (!active.contains(replica)
                    && tasks.remove(replica, task)
                    && deleted.contains(replica.id().topicId())) {
                tombstones.add(task);
            }
        });
    }

    private void start(MetadataImage image) {
        List<TieringTask> shared = new ArrayList<>();
        tasks.forEach((replica, task) -> {
            if (isShared(replica.id(), image)) {
                unshared.remove(replica);
                shared.add(task);
            } else {
                unshared.compute(
                        replica,
                        (_, before) ->
                                Trouble.continued(before, "the other nodes do not use " + url, nanoTime.getAsLong()));
            }
        });
        // An unshared replica counts too: the other nodes' claims are what a wrong bucket lacks first.
        trustsBucket = tasks.values().stream().noneMatch(task -> task.progress().doubtsBucket());
        shared.stream().filter(TieringTask::tryAcquire).forEach(this::submit);
    }

    /** A replica queues up again after each turn, so that a long history does not hold up the others. */
    private void submit(TieringTask task) {
        threads.execute(() -> {
            boolean again = false;
            try {
                again = task.runTurn() && tasks.containsKey(task.replica()) && images.isTrusted();
            } finally {
                if (again) {
                    submit(task);
                } else {
                    task.release();
                }
            }
        });
    }

    private boolean isShared(PartitionId id, MetadataImage image) {
        List<Integer> nodes = image.replicas(id);
        long claimants = nodes.stream()
                .flatMap(node -> image.node(node).stream())
                .filter(node -> claims.hasClaimant(node.directoryId()))
                .count();
        return 2 * claimants > nodes.size();
    }

    private void forgetListings() {
        trustsBucket = false;
        tasks.values().forEach(task -> task.progress().forgetListing());
    }

    /** Answers the followers whose disks are short. */
    PeerPort.Registration serve() {
        return cluster.port()
                .serveCalls(
                        UPLOADS,
                        request -> CompletableFuture.completedFuture(
                                replicas.replica(PartitionId.fromUuid(ByteStrings.uuid(request.getGroupId())))
                                        .map(replica -> replica.tiering().uploadsFor(request))
                                        .orElse(StoredRemoteSegments.getDefaultInstance())));
    }

    private StoredRemoteSegments askLeader(PartitionId id, UploadsRequest state) {
        UploadsRequest request =
                state.toBuilder().setGroupId(ByteStrings.of(id.asUuid())).build();
        return cluster.leaders()
                .apply(id)
                .map(leader -> cluster.port()
                        .call(leader, UPLOADS, request, CALL_TIMEOUT)
                        .exceptionally(_ -> StoredRemoteSegments.getDefaultInstance())
                        .join())
                .orElse(StoredRemoteSegments.getDefaultInstance());
    }

    /** See {@link RetiredCopies.RemoteVerifier#verify}. */
    Optional<Set<RemoteSegment>> verify(PartitionReplica replica, Range<Long> offsets, Duration maxAge) {
        // A replica without a task has no remote segments, or gets its task in the next run.
        return tasks.getOrDefault(replica, new TieringTask(replica, context)).verify(offsets, maxAge);
    }

    /** What keeps all replicas from the bucket: an outage, or requests that occupy every thread. */
    private Optional<Trouble> nodeTrouble() {
        List<Trouble> hangs = tasks.values().stream()
                .flatMap(task -> task.progress().hang(nanoTime.getAsLong()).stream())
                .toList();
        return claims.outage().or(() -> hangs.size() < THREADS ? Optional.empty() : Optional.of(hangs.getFirst()));
    }

    private Optional<Trouble> troubleOf(TieringTask task) {
        return Optional.ofNullable(unshared.get(task.replica())).or(task::trouble);
    }

    private Stream<Optional<Trouble>> troubles() {
        return tasks.values().stream().map(this::troubleOf);
    }

    private boolean hasLasted(Optional<Trouble> trouble, Duration time) {
        return trouble.isPresent() && trouble.get().hasLasted(time, nanoTime.getAsLong());
    }

    /** The partitions that another node may serve better, because this one has had trouble with their objects for at least this long. */
    Set<PartitionId> troubled(Duration time) {
        // A probe in progress counts as an outage, so a short one must not.
        Duration least = Comparators.max(time, RemoteCache.SLOW);
        boolean all = hasLasted(nodeTrouble(), least);
        return tasks.values().stream()
                .filter(task -> all
                        || hasLasted(troubleOf(task), least)
                        || hasLasted(task.progress().damage(), time))
                .map(TieringTask::replica)
                .filter(replica -> replica.tiering().needsBucket())
                .map(PartitionReplica::id)
                .collect(Collectors.toSet());
    }

    long downloadedBytes() {
        return bucket.cache().downloadedBytes();
    }

    List<StatusNotice> notices() {
        List<TieringTask> tiered = tasks.values().stream()
                .sorted(Comparator.comparing(task -> task.replica().id()))
                .toList();
        boolean needsBucket =
                tiered.stream().anyMatch(task -> task.replica().tiering().needsBucket());
        Optional<Trouble> trouble = Stream.concat(
                        Stream.of(nodeTrouble().filter(_ -> needsBucket)),
                        tiered.stream().map(this::troubleOf))
                .filter(each -> hasLasted(each, GRACE))
                .flatMap(Optional::stream)
                .findFirst();
        return notices.of(trouble, tiered, cleaner.forkedTopics(), images.latest());
    }

    @Override
    public void close() {
        cleaner.close();
        threads.shutdownNow();
        try {
            // A turn must not delete segments after the node has released its directory. One that waits for the bucket
            // finds its log closed.
            threads.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        endTasksExcept(Set.of());
        tombstones.close();
    }
}
