package io.raftlog.broker.storage;

import com.google.common.collect.Comparators;
import com.google.common.collect.Range;
import io.raftlog.broker.config.RemoteSettings;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.common.DaemonThreads;
import io.raftlog.log.BatchSource;
import io.raftlog.log.LogClosedException;
import io.raftlog.log.OffsetDeletedException;
import io.raftlog.log.Throttle;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.Catalog;
import io.raftlog.log.remote.Claims;
import io.raftlog.log.remote.RemoteCache;
import io.raftlog.log.remote.RemoteReadException;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteUpload;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.ReplicaTiering;
import io.raftlog.partition.v1.TieredTopic;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.protocol.ShellCommand;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link ReplicaTiering} of this node's replicas in turns, keeps up the node's {@link Claims}, and reports trouble with the bucket.
 * A node without tiered replicas sends no request.
 *
 * <p>A replica uses the bucket only if a majority of its nodes has claims there. So a node with the wrong bucket neither uploads nor deletes.
 *
 * <p>{@link #run} is confined to one thread. The other methods are thread-safe.
 */
final class Tiering implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Tiering.class);

    private static final int THREADS = 4;
    private static final Duration MAX_TICK = Duration.ofSeconds(1);

    /** How often the claims are listed, which shows whether the bucket works. Also the backoff after a failure. */
    private static final Duration MAX_PROBE_INTERVAL = Duration.ofSeconds(10);

    /** A claim is written, and a sweep follows, this many times within the delay of deletions. */
    private static final int CLAIMS_PER_DELAY = 24;

    private static final Duration MIN_CLAIM_INTERVAL = Duration.ofMillis(250);
    private static final Duration MAX_CLAIM_INTERVAL = Duration.ofHours(1);

    /** Trouble is reported after this time, because the nodes do not write their first claims at once, and requests fail now and then. */
    private static final Duration GRACE = Duration.ofSeconds(10);

    /** A step is reported after this time, plus that of an upload at the configured rate. A request may hang for much longer. */
    private static final Duration STALLED = Duration.ofMinutes(5);

    /** Uploaded segments leave the disk at once if less than this share of it is left. */
    private static final double SHORT_SHARE = 0.1;

    /** @param freeBytes of the disk when it began */
    private record Trouble(long sinceNanos, long freeBytes, String reason) {}

    /** What the claims allow at one moment; see {@link ReplicaTiering#sweep}. */
    private record Sweep(Function<PartitionId, Long> claimedOffsets, Instant obsolete) {}

    /** The records of a segment from offset {@code from}, inclusive, to {@code to}, exclusive. */
    private record Slice(RemoteSegment segment, long from, long to) {}

    /** The work of one replica. Its plain fields belong to whoever has set {@link #busy}. */
    private static final class Job {
        final AtomicBoolean busy = new AtomicBoolean();

        @Nullable
        Sweep swept;

        long notBeforeNanos;
        long checkNanos;
        long verifyNanos;

        /** When the step that is running began; null between steps. */
        volatile @Nullable Trouble running;

        /** Why the last step has failed, or why none can run. */
        volatile @Nullable Trouble trouble;

        /** Since when the replica knows of damaged objects. */
        volatile @Nullable Trouble damage;

        /** What the deletion of a retired copy waits for. Its node asks again until the slices are verified. */
        final Set<Slice> unverified = ConcurrentHashMap.newKeySet();

        /** When the last read of such a slice began that found it intact. */
        final Map<Slice, Long> verifiedNanos = new ConcurrentHashMap<>();

        Job(long nowNanos) {
            this.notBeforeNanos = nowNanos;
            this.checkNanos = nowNanos;
            this.verifyNanos = nowNanos;
        }
    }

    private final int nodeId;
    private final UUID directoryId;
    private final RemoteSettings settings;
    private final Bucket bucket;
    private final LatestMetadata images;
    private final OpenReplicas replicas;
    private final RepairPeers peers;
    private final DiskSpaceGuard space;
    private final BooleanSupplier leadsMetadata;
    private final InstantSource clock;
    private final LongSupplier nanoTime;
    private final Duration claimInterval;
    private final Duration probeInterval;
    private final Duration stalled;
    private final IoThrottle uploads;
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            DaemonThreads.numbered("raftlog-uploads"),
            new ThreadPoolExecutor.DiscardPolicy());
    private final Map<PartitionReplica, Job> jobs = new ConcurrentHashMap<>();
    private final AtomicBoolean collecting = new AtomicBoolean();

    /** Why the last probe has failed, or that one is in progress. */
    private volatile @Nullable Trouble outage;

    private volatile @Nullable Sweep sweep;

    // These fields are used only by run.
    private Set<PartitionId> claimed = Set.of();
    private Set<UUID> claimants = Set.of();
    private String claimKey = "";
    private long claimNanos;
    private long probeNanos;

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
            BooleanSupplier leadsMetadata,
            InstantSource clock,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.directoryId = directoryId;
        this.settings = settings;
        this.bucket = bucket;
        this.images = images;
        this.replicas = replicas;
        this.peers = peers;
        this.space = space;
        this.leadsMetadata = leadsMetadata;
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.claimInterval = Comparators.min(
                MAX_CLAIM_INTERVAL,
                Comparators.max(MIN_CLAIM_INTERVAL, settings.deleteDelay().dividedBy(CLAIMS_PER_DELAY)));
        this.probeInterval = Comparators.min(MAX_PROBE_INTERVAL, claimInterval);
        this.uploads =
                settings.uploadBytesPerSecond() == 0 ? bytes -> true : new Throttle(settings.uploadBytesPerSecond());
        this.stalled = STALLED.plusSeconds(
                settings.uploadBytesPerSecond() == 0
                        ? 0
                        : (long) THREADS * RemoteUpload.MAX_BYTES / settings.uploadBytesPerSecond());
        this.claimNanos = nanoTime.getAsLong();
        this.probeNanos = claimNanos;
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns the delay before the next run. */
    Duration run() {
        MetadataImage image = images.latest();
        long now = nanoTime.getAsLong();
        Set<PartitionReplica> active = replicas.replicas().stream()
                .filter(replica -> replica.tiering().isActive() && image.contains(replica.id()))
                .collect(Collectors.toSet());
        jobs.keySet().retainAll(active);
        active.forEach(replica -> jobs.computeIfAbsent(replica, first -> new Job(now)));
        jobs.forEach(
                (replica, job) -> job.damage = replica.tiering().damage().isEmpty() ? null : continued(job.damage, ""));
        if (probe(image, now) && images.isTrusted()) {
            jobs.forEach((replica, job) -> {
                if (!isShared(replica.id(), image)) {
                    job.trouble = continued(job.trouble, "the other nodes do not use " + settings.url());
                } else if (job.busy.compareAndSet(false, true)) {
                    threads.execute(() -> step(replica, job));
                }
            });
        }
        return active.isEmpty() ? MAX_TICK : Comparators.min(MAX_TICK, claimInterval);
    }

    private boolean isShared(PartitionId id, MetadataImage image) {
        List<Integer> nodes = image.replicas(id);
        return 2
                        * nodes.stream()
                                .flatMap(node -> image.node(node).stream())
                                .filter(node -> claimants.contains(node.directoryId()))
                                .count()
                > nodes.size();
    }

    private Trouble continued(@Nullable Trouble before, String reason) {
        return before == null
                ? new Trouble(nanoTime.getAsLong(), space.free(), reason)
                : new Trouble(before.sinceNanos(), before.freeBytes(), reason);
    }

    /** Writes a claim and lists all, if either is due. Returns whether the replicas may use the bucket. */
    private boolean probe(MetadataImage image, long now) {
        Map<PartitionId, Long> needed = new HashMap<>();
        jobs.keySet()
                .forEach(replica -> needed.put(replica.id(), replica.tiering().firstNeededOffset()));
        boolean deletesTopics = settings.hasBucket()
                && leadsMetadata.getAsBoolean()
                && !image.deletedTopics().isEmpty();
        boolean isUnclaimed = !claimed.containsAll(needed.keySet());
        boolean claims = (now - claimNanos >= 0 && (deletesTopics || !needed.isEmpty())) || isUnclaimed;
        boolean probes = !needed.isEmpty()
                && (now - probeNanos >= 0
                        || jobs.entrySet().stream().anyMatch(job -> awaitsClaims(job.getKey(), job.getValue(), image)));
        Trouble before = outage;
        if (before != null && now - probeNanos < 0) {
            return false;
        }
        if (!claims && !probes) {
            outage = null;
            return true;
        }
        outage = before == null ? continued(null, "it does not respond") : before;
        try {
            // Without tiered replicas, a node claims only to learn the time of the store, and only if there is a topic
            // to delete.
            if (!needed.isEmpty() || !deletedTopics(image).isEmpty()) {
                claimAndList(claims, needed);
            }
            claimNanos = claims ? now + claimInterval.toNanos() : claimNanos;
            if (before != null) {
                LOG.info("the bucket works again");
            }
            outage = null;
            return true;
        } catch (IOException e) {
            if (before == null) {
                LOG.warn("cannot use the bucket; will retry: {}", describe(e));
            }
            outage = continued(outage, describe(e));
            return false;
        } finally {
            probeNanos = nanoTime.getAsLong() + probeInterval.toNanos();
        }
    }

    /** Whether the other nodes may be about to write their first claims. */
    private boolean awaitsClaims(PartitionReplica replica, Job job, MetadataImage image) {
        return job.trouble != null && lasting(job.trouble, GRACE).isEmpty() && !isShared(replica.id(), image);
    }

    private void claimAndList(boolean claims, Map<PartitionId, Long> needed) throws IOException {
        if (claims) {
            // The margin covers the time until the next claim, so an offset stays claimed for the whole delay.
            claimKey = Claims.write(
                    bucket.store(), directoryId, settings.deleteDelay().plus(claimInterval.multipliedBy(3)), needed);
            claimed = Set.copyOf(needed.keySet());
        }
        Claims listed = Claims.list(bucket.store());
        claimants = listed.claimants();
        Optional<Instant> written = listed.writtenAt(claimKey);
        if (written.isEmpty()) {
            claimed = Set.of();
            throw new IOException("the claim of this node has vanished from " + settings.url());
        }
        if (claims && images.isTrusted() && collecting.compareAndSet(false, true)) {
            threads.execute(() -> collect(listed, written.get()));
        }
    }

    private List<Catalog.Entry> deletedTopics(MetadataImage image) throws IOException {
        return Catalog.list(bucket.store()).stream()
                .filter(topic -> image.deletedTopics().contains(topic.topicId()))
                .toList();
    }

    /** Starts a sweep, and deletes the topics that no claim needs any more. */
    private void collect(Claims claims, Instant now) {
        try {
            boolean mayDelete = claims.hasClaimOlderThan(directoryId, settings.deleteDelay(), now);
            Map<PartitionId, Long> needed = claims.collect(now);
            sweep = new Sweep(id -> mayDelete ? needed.getOrDefault(id, 0L) : 0, now.minus(settings.deleteDelay()));
            Set<UUID> neededTopics =
                    needed.keySet().stream().map(PartitionId::topicId).collect(Collectors.toSet());
            MetadataImage image = images.latest();
            if (mayDelete
                    && leadsMetadata.getAsBoolean()
                    && !image.deletedTopics().isEmpty()) {
                for (Catalog.Entry topic : deletedTopics(image)) {
                    if (!neededTopics.contains(topic.topicId())) {
                        Catalog.delete(bucket.store(), topic);
                        LOG.info(
                                "removed the deleted topic {} with id {} from the bucket",
                                topic.name(),
                                topic.topicId());
                    }
                }
            }
        } catch (IOException e) {
            LOG.warn("no expired objects are deleted this time: {}", describe(e));
            sweep = new Sweep(id -> 0L, Instant.MIN);
        } finally {
            collecting.set(false);
        }
    }

    private void step(PartitionReplica replica, Job job) {
        boolean more = false;
        job.running = continued(null, "an upload or a check does not finish");
        try (RepairPeers.Session copies = peers.open(replica.id(), images.latest())) {
            more = nanoTime.getAsLong() - job.notBeforeNanos >= 0 && work(replica, job, copies.sources());
        } catch (LogClosedException | OffsetDeletedException overtaken) {
            // A seed, a move or retention has taken the segments away. The next step sees that.
        } catch (CorruptLogException local) {
            // The bucket is not at fault. The scrubber reports and repairs the segment.
            LOG.debug("tiering of {} waits for a repair", replica.id(), local);
            job.notBeforeNanos = nanoTime.getAsLong() + probeInterval.toNanos();
        } catch (IOException | RuntimeException e) {
            if (job.trouble == null && replica.status().isPresent() && !threads.isShutdown()) {
                LOG.warn(
                        "tiering of {} has failed; will retry: {}",
                        images.latest().nameOf(replica.id()),
                        describe(e),
                        e instanceof IOException ? null : e);
            }
            job.trouble = continued(job.trouble, describe(e));
            job.notBeforeNanos = nanoTime.getAsLong() + probeInterval.toNanos();
        } finally {
            job.running = null;
            if (more && jobs.containsKey(replica) && images.isTrusted()) {
                // The replica queues up again, so that a long history does not hold up the others.
                threads.execute(() -> step(replica, job));
            } else {
                job.busy.set(false);
            }
        }
    }

    private boolean work(PartitionReplica replica, Job job, List<BatchSource> copies) throws IOException {
        Optional<RegisteredTopic> topic = images.latest().topic(replica.id().topicId());
        if (topic.isEmpty()) {
            return false;
        }
        ReplicaTiering tiering = replica.tiering();
        var context = new ReplicaTiering.Context(
                () -> describe(topic.get()),
                RecoveryPlan::recoveriesBefore,
                space.isWithin(SHORT_SHARE),
                uploads,
                copies,
                clock.millis());
        boolean verified = verifyNext(replica, job);
        if (nanoTime.getAsLong() - job.checkNanos >= 0 && tiering.needsCheck()) {
            long began = nanoTime.getAsLong();
            tiering.check(context);
            // An object that stays damaged is read each time, which must not occupy the thread.
            job.checkNanos =
                    nanoTime.getAsLong() + Math.max(probeInterval.toNanos(), THREADS * (nanoTime.getAsLong() - began));
        }
        boolean more = tiering.advance(context);
        Sweep current = sweep;
        if (current != null && !current.equals(job.swept)) {
            tiering.sweep(current.claimedOffsets().apply(replica.id()), current.obsolete(), context);
            job.swept = current;
        }
        job.trouble = null;
        return more || verified;
    }

    /** Returns whether a slice was read. An object that cannot be read must not hold up the uploads, so a failure has its own backoff. */
    private boolean verifyNext(PartitionReplica replica, Job job) {
        long began = nanoTime.getAsLong();
        Slice slice = job.unverified.stream().findAny().orElse(null);
        if (slice == null || began - job.verifyNanos < 0) {
            return false;
        }
        try {
            if (replica.tiering().verify(slice.segment(), slice.from(), slice.to())) {
                job.verifiedNanos.put(slice, began);
            }
            return true;
        } catch (IOException e) {
            LOG.info(
                    "cannot verify the offsets {} to {} of {} in the bucket, so a retired copy stays: {}",
                    slice.from(),
                    slice.to() - 1,
                    images.latest().nameOf(replica.id()),
                    describe(e));
            job.verifyNanos = nanoTime.getAsLong() + probeInterval.toNanos();
            return false;
        } finally {
            job.unverified.remove(slice);
        }
    }

    /** See {@link RetiredCopies.RemoteVerifier#verify}. */
    Optional<Set<RemoteSegment>> verify(PartitionReplica replica, Range<Long> offsets, Duration maxAge) {
        List<RemoteSegment> segments;
        try {
            segments = replica.tiering().remoteOnly(offsets.lowerEndpoint(), offsets.upperEndpoint());
        } catch (RemoteReadException listIsBeingRestored) {
            return Optional.empty();
        }
        Set<RemoteSegment> damaged = replica.tiering().damage().keySet();
        Job job = jobs.get(replica);
        if (job == null) {
            return segments.isEmpty() ? Optional.of(damaged) : Optional.empty();
        }
        job.verifiedNanos.keySet().removeIf(slice -> slice.to() <= replica.logStartOffset());
        long sinceNanos = nanoTime.getAsLong() - maxAge.toNanos();
        List<Slice> unverified = segments.stream()
                .filter(segment -> !damaged.contains(segment))
                .map(segment -> new Slice(
                        segment,
                        Math.max(offsets.lowerEndpoint(), segment.baseOffset()),
                        Math.min(offsets.upperEndpoint(), segment.endOffset())))
                .filter(slice -> job.verifiedNanos.getOrDefault(slice, sinceNanos - 1) - sinceNanos < 0)
                .toList();
        job.unverified.addAll(unverified);
        return unverified.isEmpty() ? Optional.of(damaged) : Optional.empty();
    }

    private static TieredTopic describe(RegisteredTopic topic) {
        return TieredTopic.newBuilder()
                .setName(topic.name())
                .setPartitions(topic.partitions().size())
                .setReplicationFactor(topic.replicationFactor())
                .putAllConfigs(topic.inherited())
                .build();
    }

    /** The message of a file system's exception is only a path. */
    private static String describe(Exception failure) {
        return failure instanceof IOException && !(failure instanceof FileSystemException)
                ? String.valueOf(failure.getMessage())
                : failure.toString();
    }

    private Optional<Trouble> lasting(@Nullable Trouble trouble, Duration time) {
        return Optional.ofNullable(trouble)
                .filter(known -> nanoTime.getAsLong() - known.sinceNanos() >= time.toNanos());
    }

    /** The partitions that another node may serve better, because this one has had trouble with their objects for at least this long. */
    Set<PartitionId> troubled(Duration time) {
        // A probe in progress counts as an outage, so a short one must not.
        Duration least = Comparators.max(time, RemoteCache.SLOW);
        boolean all = lasting(outage, least).isPresent();
        return jobs.entrySet().stream()
                .filter(job -> all
                        || lasting(job.getValue().trouble, least).isPresent()
                        || lasting(job.getValue().damage, time).isPresent())
                .filter(job -> job.getKey().tiering().needsBucket())
                .map(job -> job.getKey().id())
                .collect(Collectors.toSet());
    }

    long downloadedBytes() {
        return bucket.cache().downloadedBytes();
    }

    List<StatusNotice> notices() {
        MetadataImage image = images.latest();
        List<PartitionReplica> tiered = jobs.keySet().stream()
                .sorted(Comparator.comparing(PartitionReplica::id))
                .toList();
        List<StatusNotice> notices = new ArrayList<>();
        Optional<Trouble> down = lasting(outage, GRACE)
                .filter(any ->
                        tiered.stream().anyMatch(replica -> replica.tiering().needsBucket()));
        down.or(() -> jobs.values().stream()
                        .flatMap(job -> lasting(job.trouble, GRACE).or(() -> lasting(job.running, stalled)).stream())
                        .min(Comparator.comparingLong(Trouble::sinceNanos)))
                .ifPresent(trouble -> notices.add(new StatusNotice(
                        ErrorCode.BUCKET_UNAVAILABLE,
                        "node " + nodeId + " cannot use the bucket: " + trouble.reason()
                                + ". Writes continue, and records stay on its disk" + untilFull(trouble),
                        "check the bucket, the credentials, and that all nodes have the same " + RemoteSettings.URL
                                + "; the node keeps trying",
                        Severity.PROBLEM)));
        List<PartitionReplica> damaged = tiered.stream()
                .filter(replica -> !replica.tiering().damage().isEmpty())
                .toList();
        damaged.stream()
                .findFirst()
                .flatMap(replica -> damageOf(replica, image, damaged.size() - 1))
                .ifPresent(notices::add);
        tiered.stream()
                .flatMap(replica -> replica.tiering().unlisted().stream()
                        .map(objects -> new StatusNotice(
                                ErrorCode.OBJECTS_UNLISTED,
                                "the bucket has objects of " + image.nameOf(replica.id())
                                        + " that its log does not list: " + objects,
                                "a recovery or a rollback has left them, or a clone of the cluster writes them; see docs/how-to/tiering.md",
                                Severity.WARNING)))
                .findFirst()
                .ifPresent(notices::add);
        return notices;
    }

    private Optional<StatusNotice> damageOf(PartitionReplica replica, MetadataImage image, int others) {
        NavigableMap<RemoteSegment, String> damage = replica.tiering().damage();
        return Optional.ofNullable(damage.firstEntry())
                .flatMap(first -> image.topic(replica.id().topicId())
                        .map(topic -> new StatusNotice(
                                ErrorCode.BUCKET_UNAVAILABLE,
                                "objects",
                                "node " + nodeId + " cannot read the offsets "
                                        + first.getKey().baseOffset() + " to "
                                        + (first.getKey().endOffset() - 1) + " of " + image.nameOf(replica.id())
                                        + " from the bucket: " + first.getValue()
                                        + (damage.size() > 1 ? "; nor " + (damage.size() - 1) + " later segments" : "")
                                        + (others > 0 ? "; nor objects of " + others + " more partitions" : "")
                                        + ". Consumers wait there, unless the nodes can upload the records again",
                                "put the objects back, check " + RemoteSettings.URL + ", and wait a minute"
                                        + trimHint(replica, topic),
                                Severity.PROBLEM)));
    }

    private static String trimHint(PartitionReplica replica, RegisteredTopic topic) {
        OptionalLong end = replica.tiering().unreadableEnd();
        return end.isEmpty()
                ? ""
                : ". Or give up all records up to the last that this node cannot read: "
                        + ShellCommand.of("topic trim", topic.name())
                                .with("--partition", replica.id().partition())
                                .with("--before", end.getAsLong())
                                .with("--apply");
    }

    /** Extrapolates the use of the disk since the trouble began. */
    private String untilFull(Trouble trouble) {
        long usedBytes = trouble.freeBytes() - space.free();
        if (usedBytes <= 0 || space.low()) {
            return "";
        }
        double minutes =
                (nanoTime.getAsLong() - trouble.sinceNanos()) / 60e9 * (space.free() - space.needed()) / usedBytes;
        return String.format(
                Locale.ROOT,
                ", which is full in about %s at this rate",
                minutes < 120 ? Math.round(minutes) + " min" : Math.round(minutes / 60) + " h");
    }

    @Override
    public void close() {
        threads.shutdownNow();
        try {
            // A step must not delete segments after the node has released its directory. One that waits for the bucket
            // finds its log closed.
            threads.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
