package io.raftlog.partition;

import com.google.common.collect.Range;
import io.raftlog.log.BatchSource;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.TieringPolicy;
import io.raftlog.log.remote.Claims;
import io.raftlog.log.remote.DamagedObjectException;
import io.raftlog.log.remote.RemoteHistory;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.log.remote.RemoteReadException;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.log.remote.RemoteUpload;
import io.raftlog.log.remote.SegmentCopies;
import io.raftlog.log.remote.Tombstones;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.ChangeRemote;
import io.raftlog.partition.TieringProgress.State;
import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.partition.v1.StoredRemoteSegments;
import io.raftlog.partition.v1.TieredTopic;
import io.raftlog.partition.v1.UploadsRequest;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.RaftGroupHandle;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the {@linkplain TieringProgress.Action actions} of one replica; see {@code docs/design/tiering.md}. The leader uploads, and lists
 * each upload with a Raft command. Each replica deletes a local segment only after it has itself read the same records from the bucket.
 *
 * <p>Thread-safe, but only one thread at a time may run actions. These block, return whether more work is likely, and throw
 * {@link io.raftlog.log.LogClosedException} if a seed replaces the files meanwhile. The other methods are cheap.
 */
public final class ReplicaTiering {
    /** The cluster level from which a partition may have remote segments. */
    public static final int LEVEL = 2;

    /** The cluster level from which all replicas can continue a list that has {@linkplain RemoteSegments#withEarly early} segments. */
    private static final int EARLY_LEVEL = 3;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaTiering.class);

    /** While the heap for segments is scarce, an upload waits until it has this fraction of what is in the bucket. */
    private static final int UPLOAD_FRACTION = 16;

    private static final Range<Long> NO_OFFSETS = Range.closedOpen(0L, 0L);

    /** Blocks until the node allows an upload, or throws. */
    @FunctionalInterface
    public interface UploadGate {
        void admit(int bytes) throws IOException;
    }

    private final PartitionId id;
    private final PartitionStateMachine machine;
    private final LogMaintainer maintainer;

    /** The objects of the term in which this replica has last listed them; null if it was a follower then. */
    private volatile @Nullable RemoteHistory history;

    private volatile Optional<String> foreignObjects = Optional.empty();

    /** The offset below which the local segments are due for deletion. */
    private volatile long localStartWanted;

    ReplicaTiering(PartitionId id, PartitionStateMachine machine, LogMaintainer maintainer) {
        this.id = id;
        this.machine = machine;
        this.maintainer = maintainer;
    }

    /** Whether the replica has anything to do with the bucket. */
    public boolean isActive() {
        return maintainer.tiering().isEnabled() || machine.applied().remote().hasUploaded();
    }

    /** Whether the replica needs the bucket to lead. */
    public boolean needsBucket() {
        return maintainer.tiering().isEnabled() || hasRemoteOnly();
    }

    private boolean hasRemoteOnly() {
        return machine.tieredLog().remoteSegmentOf(machine.logStartOffset()).isPresent();
    }

    /** @param hasUnverified whether a retired copy waits for {@link #verify} */
    public TieringProgress.Replica describe(boolean hasUnverified) {
        RemoteSegments remote = machine.applied().remote();
        return new TieringProgress.Replica(
                leaderTerm(),
                remote.startLost(),
                hasRemoteOnly(),
                !damage().isEmpty(),
                hasUnverified,
                machine.remote().failedDownloads().first(remote));
    }

    /** The term in which this replica leads and has applied all earlier entries; otherwise 0. */
    private long leaderTerm() {
        PartitionLeader leader = machine.leader();
        return leader == null ? 0 : leader.term();
    }

    /** What the node claims for this replica. */
    public Claims.Need need() {
        RemoteHistory.Log bounds = machine.applied().bounds();
        return bounds.remote().startLost()
                ? new Claims.Need(0, Claims.Need.ALL_TERMS)
                : new Claims.Need(
                        bounds.startOffset(),
                        machine.applied().position().map(EntryPosition::term).orElse(Claims.Need.ALL_TERMS));
    }

    /** Whether the log start offset may still move back, because a recovery has lost the list of remote segments. */
    public boolean awaitsLogStart() {
        return machine.applied().remote().startLost() && maintainer.tiering().isEnabled();
    }

    /** Throws while the replica {@link #awaitsLogStart}, so that no consumer takes the older records for deleted. */
    void requireLogStart() throws RemoteReadException {
        if (awaitsLogStart()) {
            throw new RemoteReadException("the list of remote segments is being restored after a recovery");
        }
    }

    /** The command for a trim to the first local offset, if that ends the wait for older records. */
    Optional<PartitionLogCommand> giveUpLostStart(long term, long offset) {
        return awaitsLogStart() && offset == machine.logStartOffset()
                ? Optional.of(restore(term, RemoteSegments.NONE.toRestore(offset, offset)))
                : Optional.empty();
    }

    private static ChangeRemote restore(long term, RemoteChange.Restored restored) {
        return new ChangeRemote(
                term, RemoteChange.newBuilder().setRestored(restored).build());
    }

    public RemoteStatus status() {
        OpenFiles files = machine.openFiles();
        RemoteHistory.Log bounds = files.applied().bounds();
        RemoteSegments remote = bounds.remote();
        return new RemoteStatus(
                maintainer.tiering().isEnabled(),
                Math.max(bounds.startOffset(), files.log().startOffset()),
                remote.endOffset(),
                remote.sizeBytes(),
                maintainer.tiering().mode() == TieringPolicy.Mode.ON
                        ? pendingBytes(files.log(), bounds, files.log().endOffset())
                        : 0);
    }

    /** The bytes of the sealed segments below an offset that are not uploaded. */
    private static long pendingBytes(PartitionLog log, RemoteHistory.Log bounds, long below) {
        return Math.max(
                0,
                log.bytesFrom(Math.max(bounds.startOffset(), bounds.remote().endOffset()))
                        - log.bytesFrom(log.segmentBaseOf(below)));
    }

    /** Whether tiering is about to free disk space. */
    public boolean hasBacklog() {
        PartitionLog log = machine.log();
        return maintainer.tiering().mode() == TieringPolicy.Mode.ON
                && log.segmentBaseOf(Math.min(localStartWanted, log.endOffset() - 1)) > log.startOffset();
    }

    /** The segments that this replica has found missing or damaged, each with the reason. */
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
    public Optional<String> foreignObjects() {
        return leading().flatMap(_ -> foreignObjects);
    }

    /**
     * The segments with records in a range that this replica has only in the bucket.
     *
     * @param from inclusive
     * @param to exclusive
     * @throws RemoteReadException if the list is not known at the moment
     */
    public List<RemoteSegment> remoteOnly(long from, long to) throws RemoteReadException {
        requireLogStart();
        OpenFiles files = machine.openFiles();
        RemoteHistory.Log bounds = files.applied().bounds();
        return bounds.remote()
                .within(
                        Math.max(from, bounds.startOffset()),
                        Math.min(to, files.log().startOffset()));
    }

    /** Answers a follower's {@link #fetchUploads}. Only a leader's list is never early itself. */
    public StoredRemoteSegments uploadsFor(UploadsRequest follower) {
        return (leaderTerm() == 0 ? RemoteSegments.NONE : machine.applied().uploadsFor(follower)).toProto();
    }

    /** The history of this replica, if it still leads in the term in which it has listed the objects. */
    private Optional<RemoteHistory> leading() {
        return Optional.ofNullable(history).filter(known -> known.term() == machine.leaderTerm());
    }

    /**
     * Lists the partition's objects, and notes the missing ones as {@link #damage}.
     *
     * @param generationOf the number of recoveries from a lost majority before a term
     */
    public TieringProgress.State list(LongToIntFunction generationOf) throws IOException {
        RemoteLog remote = machine.remote();
        long term = leaderTerm();
        RemoteHistory known = history;
        if (known == null || known.term() != term) {
            known = term == 0 ? null : new RemoteHistory(remote, term, generationOf.applyAsInt(term));
            history = known;
            foreignObjects = Optional.empty();
        }
        if (known != null && awaitsLogStart()) {
            return findLogStart(term).isPresent() ? State.RESTORING : State.WRONG;
        }
        // A follower looks no further, because its list may have segments that have expired long ago.
        if (known == null && damage().isEmpty() && !remote.manifests().isEmpty()) {
            return State.IN_USE;
        }
        RemoteHistory.Log bounds = machine.applied().bounds();
        List<RemoteSegment> remoteOnly =
                bounds.remote().within(bounds.startOffset(), machine.log().startOffset());
        RemoteLog.Listing listing = remote.list(bounds.remote());
        boolean isEmpty = listing.segments().isEmpty() && listing.manifests().isEmpty();
        if (remoteOnly.isEmpty()
                ? isEmpty && awaitsLogStart()
                : !RemoteHistory.hasReceived(remote, listing, remoteOnly.getLast())) {
            return State.WRONG;
        }
        if (known != null) {
            known.classify(listing.manifests(), machine.applied().bounds());
        }
        return isEmpty ? State.EMPTY : State.IN_USE;
    }

    private Optional<RemoteChange.Restored> findLogStart(long term) throws IOException {
        long lostStart = machine.logStartOffset();
        return RemoteHistory.restoreStart(
                machine.remote(), lostStart, machine.applied().epochAt(lostStart, (int) term));
    }

    /** Moves the log start offset back over the segments that a manifest has before the first local one. */
    public boolean restoreLogStart() throws IOException {
        long term = leaderTerm();
        if (term == 0 || !awaitsLogStart()) {
            return false;
        }
        RemoteChange.Restored restored = findLogStart(term)
                .orElseThrow(() -> new DamagedObjectException("the manifest with its older records has vanished"));
        LOG.info(
                "partition {}: the bucket has its records from offset {} on, and the disk from {} on",
                id,
                restored.getLogStartOffset(),
                machine.log().startOffset());
        return propose(restore(term, restored));
    }

    /** Replaces this leader's manifest, if it is outdated. */
    public boolean writeManifest(TieredTopic topic) throws IOException {
        Optional<RemoteHistory> led = leading();
        return led.isPresent()
                && led.get().writeManifest(topic, machine.applied().bounds());
    }

    /** Uploads the next remote segment, if one is due, and lists it. */
    public boolean copySegments(TieredTopic topic, UploadGate gate, boolean diskIsShort, long nowMs)
            throws IOException {
        RemoteHistory led = leading().orElse(null);
        OpenFiles files = machine.openFiles();
        long committedEnd = files.applied().nextOffset();
        if (led == null || files.writes().hasUnwrittenBelow(committedEnd)) {
            return false;
        }
        Range<Long> due = restOfDamagedFirst(files);
        if (due.isEmpty()) {
            due = candidates(files, diskIsShort, nowMs);
        }
        if (due.isEmpty()) {
            return false;
        }
        RemoteUpload upload = RemoteUpload.of(
                files.log(),
                due.lowerEndpoint(),
                due.upperEndpoint(),
                files.writes().writtenEnd(files.applied().nextOffset()),
                led.generation(),
                nowMs);
        gate.admit(upload.segment().sizeBytes());
        led.requireManifest();
        machine.remote().upload(upload);
        if (leading().isEmpty()) {
            return false;
        }
        led.writeManifest(topic, files.applied().bounds(), upload.segment());
        return propose(new ChangeRemote(
                led.term(),
                RemoteChange.newBuilder().setAdded(upload.segment().toProto()).build()));
    }

    /** The offsets of the sealed segments below the last stable offset that are due for upload. */
    private Range<Long> candidates(OpenFiles files, boolean diskIsShort, long nowMs) throws IOException {
        PartitionLog log = files.log();
        long stable = files.applied().lastStableOffset();
        RemoteHistory.Log bounds = files.applied().bounds();
        TieringPolicy policy = maintainer.tiering();
        long from = Math.max(bounds.startOffset(), bounds.remote().endOffset());
        long due = policy.hasCopyLag() && !diskIsShort
                ? Math.min(stable, policy.uploadEndOffset(log.segments(), nowMs))
                : stable;
        boolean awaitsMore = !maintainer.isBelowRemoteLimit()
                && !diskIsShort
                && pendingBytes(log, bounds, due)
                        < Math.min(RemoteUpload.MAX_BYTES / 2, bounds.remote().sizeBytes() / UPLOAD_FRACTION);
        return policy.mode() != TieringPolicy.Mode.ON || awaitsMore
                ? NO_OFFSETS
                : Range.closedOpen(from, Math.max(from, log.segmentBaseOf(due)));
    }

    /**
     * The rest of a damaged first segment, once the log start offset has passed the part that the disk lacks. Unless another copy has that
     * part, {@link #repair} cannot restore the segment, and it would keep all later records on the disks.
     */
    private Range<Long> restOfDamagedFirst(OpenFiles files) {
        RemoteHistory.Log bounds = files.applied().bounds();
        long localStart = files.log().startOffset();
        return bounds.remote()
                .segmentOf(bounds.startOffset())
                .filter(damage()::containsKey)
                .filter(first -> first.baseOffset() < localStart && localStart <= bounds.startOffset())
                .map(first -> Range.closedOpen(bounds.startOffset(), first.endOffset()))
                .orElse(NO_OFFSETS);
    }

    /** Returns whether the change is committed. If not, this term is over, and the next leader continues from its own state. */
    private boolean propose(ChangeRemote change) throws IOException {
        RaftGroupHandle group = machine.group();
        try {
            group.propose(PartitionLogCommandCodec.encode(change, Math.max(LEVEL, group.clusterLevel())), List.of())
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

    /**
     * Lists the leader's uploads of this follower's records, so that they can leave its disk.
     *
     * @param leader returns no segments if it cannot be asked
     */
    public boolean fetchUploads(Function<UploadsRequest, StoredRemoteSegments> leader) {
        if (!maintainer.tiering().isEnabled() || machine.group().clusterLevel() < EARLY_LEVEL) {
            return false;
        }
        AppliedCommands applied = machine.applied();
        UploadsRequest request = applied.uploadsRequest();
        return applied.listEarly(request, RemoteSegments.of(leader.apply(request)));
    }

    /**
     * Deletes up to one upload's worth of the local segments whose local retention has ended.
     *
     * @param diskIsShort whether all uploaded segments are due
     */
    public boolean deleteLocalSegments(boolean diskIsShort, long nowMs) throws IOException {
        OpenFiles files = machine.openFiles();
        TieringPolicy policy = maintainer.tiering();
        PartitionLog log = files.log();
        if (!policy.isEnabled() || log.segmentCount() == 1) {
            return false;
        }
        localStartWanted = diskIsShort ? Long.MAX_VALUE : policy.localStartOffset(log.segments(), nowMs);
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
            long before = log.segmentBaseOf(segment.baseOffset());
            if (damage().containsKey(segment) || (verifiedBytes >= RemoteUpload.MAX_BYTES && before > from)) {
                end = before;
                break;
            }
            machine.remote().verify(segment, from, end);
            verifiedBytes += segment.sizeBytes();
        }
        log.deleteBefore(end);
        return end > from;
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

    /** See {@link io.raftlog.log.remote.FailedDownloads#retry}. */
    public boolean retryDownloads() throws IOException {
        machine.remote().failedDownloads().retry();
        return false;
    }

    /**
     * Writes missing and damaged segments again, if any disk still has their batches.
     *
     * @param copies the partition's other replicas and its retired copies
     */
    public boolean repair(List<BatchSource> copies, UploadGate gate) throws IOException {
        OpenFiles files = machine.openFiles();
        for (RemoteSegment segment : damage().descendingKeySet()) {
            try {
                Optional<RemoteUpload> upload = collect(segment, files, copies);
                if (upload.isPresent()) {
                    gate.admit(segment.sizeBytes());
                    machine.remote().upload(upload.get());
                    LOG.warn(
                            "partition {}: the offsets {} to {} were missing or damaged in the bucket, and were uploaded again",
                            id,
                            segment.baseOffset(),
                            segment.endOffset() - 1);
                } else if (!machine.remote().isMissing(segment)) {
                    // The damage may have happened on the way, or another replica may have repaired it.
                    machine.remote().verify(segment, 0, Long.MAX_VALUE);
                }
            } catch (DamagedObjectException stillDamaged) {
                LOG.debug("partition {}: {}", id, stillDamaged.getMessage());
            }
        }
        return false;
    }

    /** Empty unless the local log and the other copies have exactly the batches of the segment. */
    private Optional<RemoteUpload> collect(RemoteSegment segment, OpenFiles files, List<BatchSource> copies)
            throws IOException {
        long committedEnd = files.writes().writtenEnd(files.applied().nextOffset());
        if (segment.endOffset() != segment.objectEndOffset() || segment.endOffset() > committedEnd) {
            return Optional.empty();
        }
        Optional<RemoteUpload> upload = segment.baseOffset() >= files.log().startOffset()
                ? Optional.of(RemoteUpload.of(
                        files.log(), segment.baseOffset(), segment.endOffset(), committedEnd, segment.generation(), 0))
                : new SegmentCopies(machine.remote(), files.log(), copies, files.applied()::epochOf)
                        .upload(segment, files.applied().remote());
        return upload.filter(found -> found.segment().hash() == segment.hash());
    }

    /** See {@link Tombstones#write}. The replica may be closed, and must run no action afterwards. */
    public void writeTombstone() throws IOException {
        Tombstones.write(machine.remote(), machine.applied().remote());
    }

    /** See {@link RemoteHistory#sweep}. */
    public boolean deleteRemoteSegments(Claims.Needs claimed) throws IOException {
        RemoteHistory led = leading().orElse(null);
        if (led == null) {
            return false;
        }
        RemoteHistory.Swept swept = led.sweep(() -> machine.applied().bounds(), claimed);
        List<String> keys = swept.foreign();
        foreignObjects = keys.isEmpty()
                ? Optional.empty()
                : Optional.of(machine.remote().urlOf(keys.getFirst()) + " and " + (keys.size() - 1) + " more");
        return !swept.isComplete();
    }
}
