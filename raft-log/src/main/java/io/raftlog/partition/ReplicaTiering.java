package io.raftlog.partition;

import io.raftlog.log.BatchSource;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.TieringPolicy;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.log.remote.DamagedObjectException;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.log.remote.RemoteReadException;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.log.remote.RemoteUpload;
import io.raftlog.log.remote.SegmentCopies;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.ChangeRemote;
import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.partition.v1.RemoteManifest;
import io.raftlog.partition.v1.TieredTopic;
import io.raftlog.raft.RaftGroupHandle;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.function.LongToIntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a replica's records to the bucket; see {@code docs/design/tiering.md}. The leader uploads, and lists each upload with a Raft command.
 * Each replica deletes a local segment only after it has itself read the same records from the bucket.
 *
 * <p>Thread-safe, but only one thread at a time may call {@link #advance}, {@link #check}, {@link #verify} and {@link #sweep}. These block, and
 * throw {@link io.raftlog.log.LogClosedException} if a seed replaces the files meanwhile.
 */
public final class ReplicaTiering {
    /** The cluster level from which a partition may have remote segments. */
    public static final int LEVEL = 2;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaTiering.class);

    /** While the heap for segments is scarce, an upload waits until it has this fraction of what is in the bucket. */
    private static final int UPLOAD_FRACTION = 16;

    /**
     * What the node knows.
     *
     * @param topic describes the topic for a restore
     * @param generationOf the number of recoveries from a lost majority before a term
     * @param diskIsShort whether uploaded segments are deleted regardless of the local retention
     * @param uploads limits the rate of uploads
     * @param copies the partition's other replicas and its retired copies, from which damaged objects are written again
     */
    public record Context(
            Supplier<TieredTopic> topic,
            LongToIntFunction generationOf,
            boolean diskIsShort,
            IoThrottle uploads,
            List<BatchSource> copies,
            long nowMs) {}

    /** A manifest that this replica has written. */
    private record Written(long term, int sequence, String key, TieredTopic topic, AppliedCommands.Start start) {}

    private final PartitionId id;
    private final PartitionStateMachine machine;
    private final LogMaintainer maintainer;

    private volatile @Nullable Written manifest;

    /** The term in which this replica, as the leader, has last listed the bucket. */
    private volatile long checkedTerm;

    /** Whether the bucket has nothing of the partition, although some records are only there. It is probably another bucket. */
    private volatile boolean isForeign;

    private volatile Optional<String> unlisted = Optional.empty();

    /** The offset below which the local segments are due for deletion. */
    private volatile long localStartWanted;

    ReplicaTiering(PartitionId id, PartitionStateMachine machine, LogMaintainer maintainer) {
        this.id = id;
        this.machine = machine;
        this.maintainer = maintainer;
    }

    /** Whether the replica has anything to do with the bucket. Cheap. */
    public boolean isActive() {
        return maintainer.tiering().isEnabled() || machine.applied().remote().hasUploaded();
    }

    /** Whether the replica needs the bucket to lead. */
    public boolean needsBucket() {
        return maintainer.tiering().isEnabled()
                || machine.tieredLog().remoteSegmentOf(machine.logStartOffset()).isPresent();
    }

    /** The offset for the node's {@linkplain io.raftlog.log.remote.Claims claim}. */
    public long firstNeededOffset() {
        AppliedCommands.Start start = machine.applied().start();
        return start.remote().startLost() ? 0 : start.offset();
    }

    /** Throws while the log start offset may still move back, so that no consumer takes the older records for deleted. */
    void requireLogStart() throws RemoteReadException {
        if (machine.applied().remote().startLost() && maintainer.tiering().isEnabled()) {
            throw new RemoteReadException("the list of remote segments is being restored after a recovery");
        }
    }

    /** Reads no disk. */
    public RemoteStatus status() {
        OpenFiles files = machine.openFiles();
        AppliedCommands.Start start = files.applied().start();
        RemoteSegments remote = start.remote();
        return new RemoteStatus(
                maintainer.tiering().isEnabled(),
                Math.max(start.offset(), files.log().startOffset()),
                remote.endOffset(),
                remote.sizeBytes(),
                maintainer.tiering().mode() == TieringPolicy.Mode.ON
                        ? pendingBytes(files.log(), start, files.log().endOffset())
                        : 0);
    }

    /** The bytes of the sealed segments below an offset that are not uploaded. */
    private static long pendingBytes(PartitionLog log, AppliedCommands.Start start, long below) {
        return Math.max(
                0,
                log.bytesFrom(Math.max(start.offset(), start.remote().endOffset()))
                        - log.bytesFrom(log.segmentBaseOf(below)));
    }

    /** Whether tiering is about to free disk space. */
    public boolean hasBacklog() {
        PartitionLog log = machine.log();
        return maintainer.tiering().mode() == TieringPolicy.Mode.ON
                && log.segmentBaseOf(Math.min(localStartWanted, log.endOffset() - 1)) > log.startOffset();
    }

    /** The segments that this replica has found missing or damaged, each with the reason. Cheap if there are none. */
    public NavigableMap<RemoteSegment, String> damage() {
        return machine.remote().damage(machine.applied().remote());
    }

    /** The end of the last damaged records that this replica has only in the bucket; empty if its disk still has all damaged ones. */
    public OptionalLong unreadableEnd() {
        long localStart = machine.log().startOffset();
        return damage().keySet().stream()
                .filter(segment -> segment.baseOffset() < localStart)
                .mapToLong(segment -> Math.min(localStart, segment.endOffset()))
                .filter(end -> end > machine.logStartOffset())
                .max();
    }

    /** Describes the objects that this leader neither lists nor may delete, as of its last sweep. */
    public Optional<String> unlisted() {
        return machine.leaderTerm() == 0 ? Optional.empty() : unlisted;
    }

    /** Deletes up to one upload's worth of local segments, and makes one upload. Returns whether more work is likely. */
    public boolean advance(Context context) throws IOException {
        PartitionLeader leader = machine.leader();
        long term = leader == null ? 0 : leader.term();
        if (term != 0 && term != checkedTerm) {
            unlisted = Optional.empty();
            check(context);
            checkedTerm = term;
        }
        if (isForeign) {
            throw new IOException(machine.remote().urlOf("") + " has none of the objects of partition " + id
                    + ", so it may be the wrong bucket, and gets no uploads of that partition");
        }
        OpenFiles files = machine.openFiles();
        if (files.applied().remote().startLost()) {
            return term != 0 && maintainer.tiering().isEnabled() && restoreStart(term, files);
        }
        boolean deleted = deleteLocal(files, context);
        if (term == 0) {
            return deleted;
        }
        boolean uploaded = replaceFirst(term, files, context) || upload(term, files, context);
        writeManifest(term, files.applied().start(), context);
        return deleted || uploaded;
    }

    private boolean upload(long term, OpenFiles files, Context context) throws IOException {
        PartitionLog log = files.log();
        long stable = files.applied().lastStableOffset();
        long committedEnd = files.applied().nextOffset();
        AppliedCommands.Start start = files.applied().start();
        long from = Math.max(start.offset(), start.remote().endOffset());
        TieringPolicy policy = maintainer.tiering();
        long due = policy.hasCopyLag() && !context.diskIsShort()
                ? Math.min(stable, policy.uploadEndOffset(log.segments(), context.nowMs()))
                : stable;
        long to = log.segmentBaseOf(due);
        if (policy.mode() != TieringPolicy.Mode.ON
                || to <= from
                || files.writes().hasUnwrittenBelow(committedEnd)) {
            return false;
        }
        if (!maintainer.isBelowRemoteLimit()
                && !context.diskIsShort()
                && pendingBytes(log, start, due)
                        < Math.min(RemoteUpload.MAX_BYTES / 2, start.remote().sizeBytes() / UPLOAD_FRACTION)) {
            return false;
        }
        return upload(term, files, from, to, context);
    }

    /**
     * Uploads the rest of a damaged first segment, once the log start offset has passed the part that the disk lacks. Unless another copy has
     * that part, {@link #rewrite} cannot restore the segment, and it would keep all later records on the disks.
     */
    private boolean replaceFirst(long term, OpenFiles files, Context context) throws IOException {
        AppliedCommands.Start start = files.applied().start();
        long localStart = files.log().startOffset();
        Optional<RemoteSegment> first = start.remote().segmentOf(start.offset()).filter(damage()::containsKey);
        return first.isPresent()
                && first.get().baseOffset() < localStart
                && localStart <= start.offset()
                && !files.writes().hasUnwrittenBelow(files.applied().nextOffset())
                && upload(term, files, start.offset(), first.get().endOffset(), context);
    }

    private boolean upload(long term, OpenFiles files, long from, long to, Context context) throws IOException {
        RemoteUpload upload = RemoteUpload.of(
                files.log(),
                from,
                to,
                files.writes().writtenEnd(files.applied().nextOffset()),
                context.generationOf().applyAsInt(term),
                context.nowMs());
        if (!context.uploads().acquire(upload.segment().sizeBytes())) {
            throw new InterruptedIOException();
        }
        machine.remote().upload(upload);
        // The manifest comes first, so that it has every segment that any replica may delete.
        AppliedCommands.Start start = files.applied().start();
        writeManifest(
                term,
                new AppliedCommands.Start(start.offset(), start.remote().plus(upload.segment(), start.offset())),
                context);
        return propose(term, RemoteChange.newBuilder().setAdded(upload.segment().toProto()));
    }

    /** Returns whether the change is committed. If not, this term is over, and the next leader continues from its own state. */
    private boolean propose(long term, RemoteChange.Builder change) throws IOException {
        RaftGroupHandle group = machine.group();
        try {
            group.propose(
                            PartitionLogCommandCodec.encode(
                                    new ChangeRemote(term, change.build()), Math.max(LEVEL, group.clusterLevel())),
                            List.of())
                    .get();
            return true;
        } catch (ExecutionException e) {
            LOG.debug("partition {}: a change of its remote segments is not confirmed", id, e);
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    /** Replaces this leader's manifest, if it is outdated. */
    private void writeManifest(long term, AppliedCommands.Start start, Context context) throws IOException {
        if (!start.remote().hasUploaded() || machine.leaderTerm() != term) {
            return;
        }
        Written before =
                Optional.ofNullable(manifest).filter(own -> own.term() == term).orElse(null);
        TieredTopic topic = context.topic().get();
        if (before != null && before.topic().equals(topic) && before.start().equals(start)) {
            return;
        }
        int sequence = before == null ? 0 : before.sequence() + 1;
        RemoteManifest content = RemoteManifest.newBuilder()
                .setTopic(topic)
                .setLogStartOffset(start.offset())
                .setSegments(start.remote().toProto())
                .build();
        manifest = new Written(term, sequence, machine.remote().write(content, term, sequence), topic, start);
        if (before != null) {
            machine.remote().delete(before.key());
        }
    }

    /** Takes the segments before the first local one from the newest manifest that can belong to this log. */
    private boolean restoreStart(long term, OpenFiles files) throws IOException {
        long lostStart = files.applied().logStartOffset();
        int firstEpoch = files.applied().epochAt(lostStart, (int) term);
        RemoteChange.Restored restored = RemoteSegments.NONE.toRestore(lostStart, lostStart);
        for (RemoteLog.ManifestObject object :
                machine.remote().list(RemoteSegments.NONE).manifests()) {
            RemoteManifest found = machine.remote().read(object);
            RemoteSegments listed = RemoteSegments.of(found.getSegments());
            // A later epoch at an earlier offset belongs to a history that an earlier recovery has begun without this
            // copy.
            if (found.getLogStartOffset() >= lostStart
                    || listed.segmentOf(lostStart - 1)
                            .filter(last -> last.firstEpoch() <= firstEpoch)
                            .isPresent()) {
                restored = listed.toRestore(found.getLogStartOffset(), lostStart);
                break;
            }
        }
        LOG.info(
                "partition {}: the bucket has its records from offset {} on, and the disk from {} on",
                id,
                restored.getLogStartOffset(),
                lostStart);
        return propose(term, RemoteChange.newBuilder().setRestored(restored));
    }

    private boolean deleteLocal(OpenFiles files, Context context) throws IOException {
        TieringPolicy policy = maintainer.tiering();
        PartitionLog log = files.log();
        if (!policy.isEnabled() || log.segmentCount() == 1) {
            return false;
        }
        localStartWanted =
                context.diskIsShort() ? Long.MAX_VALUE : policy.localStartOffset(log.segments(), context.nowMs());
        long listed =
                Math.min(files.applied().remote().endOffset(), files.applied().nextOffset() - 1);
        long due = log.segmentBaseOf(Math.min(localStartWanted, listed));
        if (due <= log.startOffset()) {
            return false;
        }
        maintainer.release(due);
        machine.requestRemoteOnlyBelow(due);
        // After a crash the replica starts from its checkpoint and its Raft log, which must not need the segments.
        long end =
                log.segmentBaseOf(Math.min(due, Math.min(files.remoteOnlyLimit().get(), maintainer.touchableOffset())));
        long from = log.startOffset();
        if (end <= from) {
            return false;
        }
        long verifiedBytes = 0;
        for (RemoteSegment segment : files.applied().remote().within(from, end)) {
            if (verifiedBytes >= RemoteUpload.MAX_BYTES && log.segmentBaseOf(segment.baseOffset()) > from) {
                end = log.segmentBaseOf(segment.baseOffset());
                break;
            }
            if (damage().containsKey(segment)) {
                // Checking it again, and repairing it, is the work of check().
                end = log.segmentBaseOf(segment.baseOffset());
                break;
            }
            machine.remote().verify(segment, from, end);
            verifiedBytes += segment.sizeBytes();
        }
        log.deleteBefore(end);
        return end > from;
    }

    /**
     * The segments with records in a range that this replica has only in the bucket. Cheap.
     *
     * @param from inclusive
     * @param to exclusive
     * @throws RemoteReadException if the list is not known at the moment
     */
    public List<RemoteSegment> remoteOnly(long from, long to) throws RemoteReadException {
        requireLogStart();
        OpenFiles files = machine.openFiles();
        AppliedCommands.Start start = files.applied().start();
        return start.remote()
                .within(Math.max(from, start.offset()), Math.min(to, files.log().startOffset()));
    }

    /**
     * Reads the parts of a segment that have records in a range, from the bucket. Damage elsewhere in the segment is not looked for, because it
     * may be in records that are deleted, and would still keep the following ones on the disk.
     *
     * @param from inclusive
     * @param to exclusive; the range must overlap the segment
     * @return whether they are intact; otherwise the segment is now part of the {@link #damage}
     */
    public boolean verify(RemoteSegment segment, long from, long to) throws IOException {
        long first = Math.max(from, machine.logStartOffset());
        long end = Math.min(to, segment.endOffset());
        try {
            if (first < end) {
                machine.remote().verify(segment, first, end);
            }
            return true;
        } catch (DamagedObjectException damaged) {
            LOG.debug("partition {}: {}", id, damaged.getMessage());
            return false;
        }
    }

    /** Whether {@link #check} may change anything. Cheap. */
    public boolean needsCheck() {
        return isForeign || !damage().isEmpty();
    }

    /** Looks for missing objects, and writes missing and damaged ones again, if any disk still has their batches. */
    public void check(Context context) throws IOException {
        OpenFiles files = machine.openFiles();
        AppliedCommands.Start start = files.applied().start();
        RemoteLog.Listing listing = machine.remote().list(start.remote());
        isForeign = listing.segments().isEmpty()
                && listing.manifests().isEmpty()
                && !start.remote()
                        .within(start.offset(), files.log().startOffset())
                        .isEmpty();
        if (isForeign) {
            return;
        }
        for (RemoteSegment segment : damage().descendingKeySet()) {
            try {
                if (!rewrite(segment, files, context) && !machine.remote().isMissing(segment)) {
                    // The damage may have happened on the way, or another replica may have repaired it.
                    machine.remote().verify(segment, 0, Long.MAX_VALUE);
                }
            } catch (DamagedObjectException stillDamaged) {
                LOG.debug("partition {}: {}", id, stillDamaged.getMessage());
            }
        }
    }

    /** Returns false unless the local log and the other copies have exactly the batches of the segment. */
    private boolean rewrite(RemoteSegment segment, OpenFiles files, Context context) throws IOException {
        long committedEnd = files.writes().writtenEnd(files.applied().nextOffset());
        if (segment.endOffset() != segment.objectEndOffset() || segment.endOffset() > committedEnd) {
            return false;
        }
        Optional<RemoteUpload> upload = segment.baseOffset() >= files.log().startOffset()
                ? Optional.of(RemoteUpload.of(
                        files.log(), segment.baseOffset(), segment.endOffset(), committedEnd, segment.generation(), 0))
                : new SegmentCopies(machine.remote(), files.log(), context.copies(), files.applied()::epochOf)
                        .upload(segment, files.applied().remote());
        if (upload.isEmpty() || upload.get().segment().hash() != segment.hash()) {
            return false;
        }
        machine.remote().upload(upload.get());
        LOG.warn(
                "partition {}: the offsets {} to {} were missing or damaged in the bucket, and were uploaded again",
                id,
                segment.baseOffset(),
                segment.endOffset() - 1);
        return true;
    }

    /**
     * Deletes the objects that the log start has passed, and looks for missing ones. Does nothing unless this replica leads.
     *
     * @param claimedOffset the lowest offset that any claim needs
     * @param obsolete the manifests of earlier terms are deleted if they were written before this time, by the clock of the store
     */
    public void sweep(long claimedOffset, Instant obsolete, Context context) throws IOException {
        long term = machine.leaderTerm();
        if (term == 0
                || !machine.applied().remote().hasUploaded()
                || machine.applied().remote().startLost()) {
            return;
        }
        RemoteLog remote = machine.remote();
        RemoteLog.Listing listing = remote.list(machine.applied().remote());
        // This is read after the listing, so that a cut cannot bring a listed offset back in between.
        AppliedCommands.Start start = machine.applied().start();
        int generation = context.generationOf().applyAsInt(term);
        List<String> foreign = new ArrayList<>();
        for (RemoteLog.SegmentObject object : listing.segments().values()) {
            if (object.endOffset() <= start.remote().ownedEnds().getOrDefault(object.generation(), 0L)) {
                if (object.endOffset() <= Math.min(claimedOffset, start.offset())) {
                    remote.delete(object.key());
                }
            } else if (object.generation() != generation
                    || object.endOffset() > machine.applied().nextOffset()) {
                // Any other object is an upload that is not listed yet.
                foreign.add(object.key());
            }
        }
        // A rollback lowers the term. Its manifest would outrank those of this history in a restore.
        listing.manifests().stream()
                .filter(object -> object.term() > term)
                .forEach(object -> foreign.add(0, object.key()));
        unlisted = foreign.isEmpty()
                ? Optional.empty()
                : Optional.of(remote.urlOf(foreign.get(0)) + " and " + (foreign.size() - 1) + " more");
        Written own = manifest;
        Optional<RemoteLog.ManifestObject> stored = listing.manifests().stream()
                .filter(object -> own != null && object.key().equals(own.key()))
                .findAny();
        if (own == null || stored.isEmpty()) {
            manifest = null;
            return;
        }
        try {
            remote.read(stored.get());
        } catch (DamagedObjectException damaged) {
            LOG.warn("partition {}: its manifest is written again: {}", id, damaged.getMessage());
            // It no longer matches the state, so the next step replaces it.
            manifest =
                    new Written(own.term(), own.sequence(), own.key(), TieredTopic.getDefaultInstance(), own.start());
            return;
        }
        for (RemoteLog.ManifestObject object : listing.manifests()) {
            if (object.key().compareTo(own.key()) < 0
                    && context.generationOf().applyAsInt(object.term()) == generation
                    && object.written().isBefore(obsolete)) {
                remote.delete(object.key());
            }
        }
    }
}
