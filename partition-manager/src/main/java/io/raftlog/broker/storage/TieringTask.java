package io.raftlog.broker.storage;

import com.google.common.collect.Range;
import io.raftlog.log.LogClosedException;
import io.raftlog.log.OffsetDeletedException;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.log.remote.Claims;
import io.raftlog.log.remote.DamagedObjectException;
import io.raftlog.log.remote.RemoteReadException;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.ReplicaTiering;
import io.raftlog.partition.TieringProgress;
import io.raftlog.partition.TieringProgress.Action;
import io.raftlog.partition.TieringProgress.State;
import io.raftlog.partition.TieringProgress.Trouble;
import io.raftlog.partition.v1.StoredRemoteSegments;
import io.raftlog.partition.v1.TieredTopic;
import io.raftlog.partition.v1.UploadsRequest;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has a replica's {@link ReplicaTiering} do what its {@link TieringProgress} decides.
 *
 * <p>Thread-safe. {@link #runTurn} belongs to the caller that has {@linkplain #tryAcquire acquired} the task.
 */
final class TieringTask {
    private static final Logger LOG = LoggerFactory.getLogger(TieringTask.class);

    /**
     * What the tasks of a node share.
     *
     * @param needs what the claims needed when they were last read
     * @param leaders asks a partition's leader for its uploads
     */
    record Context(
            LatestMetadata images,
            RepairPeers peers,
            NodeClaims claims,
            IoThrottle uploads,
            Supplier<TieringProgress.Node> node,
            Supplier<Claims.Needs> needs,
            BiFunction<PartitionId, UploadsRequest, StoredRemoteSegments> leaders,
            InstantSource clock,
            LongSupplier nanoTime) {}

    /** The records of a segment from offset {@code from}, inclusive, to {@code to}, exclusive. */
    private record Slice(RemoteSegment segment, long from, long to) {}

    private final PartitionReplica replica;
    private final ReplicaTiering tiering;
    private final Context context;
    private final TieringProgress progress;
    private final AtomicBoolean acquired = new AtomicBoolean();

    /** What the deletion of a retired copy waits for. */
    private final Set<Slice> unverified = ConcurrentHashMap.newKeySet();

    /** When the last read of such a slice began that found it intact. */
    private final Map<Slice, Long> verifiedNanos = new ConcurrentHashMap<>();

    TieringTask(PartitionReplica replica, Context context) {
        this.replica = replica;
        this.tiering = replica.tiering();
        this.context = context;
        this.progress = new TieringProgress(context.claims().probeInterval());
    }

    PartitionReplica replica() {
        return replica;
    }

    TieringProgress progress() {
        return progress;
    }

    /** The replica's oldest trouble, with the name of its partition. */
    Optional<Trouble> trouble() {
        return progress.trouble(now()).map(known -> new Trouble(known.sinceNanos(), name() + ": " + known.reason()));
    }

    private String name() {
        return context.images().latest().nameOf(replica.id());
    }

    boolean tryAcquire() {
        return acquired.compareAndSet(false, true);
    }

    void release() {
        acquired.set(false);
    }

    /** The lock keeps an older observation from following a newer one. */
    synchronized void observe() {
        progress.observe(tiering.describe(!unverified.isEmpty()), context.node().get(), now());
    }

    /** Runs each action that is due once. Returns whether more work is likely. */
    boolean runTurn() {
        Optional<RegisteredTopic> topic =
                context.images().latest().topic(replica.id().topicId());
        boolean more = false;
        for (Action action : Action.values()) {
            observe();
            if (topic.isPresent() && progress.begin(action, now())) {
                more |= attempt(action, topic.get());
            }
        }
        return more;
    }

    private boolean attempt(Action action, RegisteredTopic topic) {
        try {
            boolean more = run(action, topic);
            progress.onSuccess(more, now());
            return more;
        } catch (LogClosedException | OffsetDeletedException _) {
            // A seed, a move or retention has taken the segments away. The next turn sees that.
            progress.onSuccess(false, now());
        } catch (CorruptLogException local) {
            // The scrubber reports and repairs the segment.
            LOG.debug("tiering of {} waits for a repair", replica.id(), local);
            progress.onAbandoned(now());
        } catch (IOException | RuntimeException e) {
            if (e instanceof DamagedObjectException) {
                progress.forgetListing();
            }
            String reason = TieringNotices.reasonOf(e);
            if (progress.onFailure(reason, now())
                    && replica.status().isPresent()
                    && !Thread.currentThread().isInterrupted()) {
                LOG.warn(
                        "tiering of {} has failed in {}; will retry: {}",
                        name(),
                        action,
                        reason,
                        e instanceof IOException ? null : e);
            }
        }
        return false;
    }

    private boolean run(Action action, RegisteredTopic topic) throws IOException {
        boolean diskIsShort = context.node().get().diskIsShort();
        return switch (action) {
            case LIST -> list();
            case RESTORE_LOG_START -> tiering.restoreLogStart();
            case REPAIR -> repair();
            case RETRY_DOWNLOADS -> tiering.retryDownloads();
            case VERIFY -> verifyNext();
            case FETCH_UPLOADS ->
                tiering.fetchUploads(request -> context.leaders().apply(replica.id(), request));
            case DELETE_LOCAL_SEGMENTS ->
                tiering.deleteLocalSegments(diskIsShort, context.clock().millis());
            case WRITE_MANIFEST -> tiering.writeManifest(describe(topic));
            case COPY_SEGMENTS ->
                tiering.copySegments(
                        describe(topic),
                        this::admit,
                        diskIsShort,
                        context.clock().millis());
            case DELETE_REMOTE_SEGMENTS ->
                tiering.deleteRemoteSegments(context.needs().get());
        };
    }

    private boolean list() throws IOException {
        State found = tiering.list(RecoveryPlan::recoveriesBefore);
        progress.onListed(found);
        if (found == State.WRONG) {
            throw new IOException(
                    context.claims().url() + " has no trace of its older records, so it may be the wrong bucket."
                            + " It gets no uploads of that partition, and none of a partition that has no objects there");
        }
        return false;
    }

    private boolean repair() throws IOException {
        try (RepairPeers.Session copies =
                context.peers().open(replica.id(), context.images().latest())) {
            return tiering.repair(copies.sources(), this::admit);
        }
    }

    private void admit(int bytes) throws IOException {
        progress.onThrottled(now());
        if (!context.uploads().acquire(bytes)) {
            throw new InterruptedIOException();
        }
        progress.onUpload(bytes, now());
        if (progress.state() != State.IN_USE) {
            // The partition has no manifest whose loss would show that the bucket was emptied since the last probe.
            context.claims().requireOwn();
        }
    }

    private static TieredTopic describe(RegisteredTopic topic) {
        return TieredTopic.newBuilder()
                .setName(topic.name())
                .setPartitions(topic.partitions().size())
                .setReplicationFactor(topic.replicationFactor())
                .putAllConfigs(topic.inherited())
                .build();
    }

    private boolean verifyNext() throws IOException {
        long began = now();
        Slice slice = unverified.iterator().next();
        if (tiering.verify(slice.segment(), slice.from(), slice.to())) {
            verifiedNanos.put(slice, began);
        }
        unverified.remove(slice);
        return true;
    }

    /** See {@link RetiredCopies.RemoteVerifier#verify}. */
    Optional<Set<RemoteSegment>> verify(Range<Long> offsets, Duration maxAge) {
        List<RemoteSegment> segments;
        try {
            segments = tiering.remoteOnly(offsets.lowerEndpoint(), offsets.upperEndpoint());
        } catch (RemoteReadException listIsBeingRestored) {
            return Optional.empty();
        }
        Set<RemoteSegment> damaged = tiering.damage().keySet();
        verifiedNanos.keySet().removeIf(slice -> slice.to() <= replica.logStartOffset());
        long sinceNanos = now() - maxAge.toNanos();
        List<Slice> due = segments.stream()
                .filter(segment -> !damaged.contains(segment))
                .map(segment -> new Slice(
                        segment,
                        Math.max(offsets.lowerEndpoint(), segment.baseOffset()),
                        Math.min(offsets.upperEndpoint(), segment.endOffset())))
                .filter(slice -> verifiedNanos.getOrDefault(slice, sinceNanos - 1) - sinceNanos < 0)
                .toList();
        unverified.addAll(due);
        return due.isEmpty() ? Optional.of(damaged) : Optional.empty();
    }

    private long now() {
        return context.nanoTime().getAsLong();
    }
}
