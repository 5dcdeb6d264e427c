package io.raftlog.partition;

import com.google.common.collect.Range;
import io.raftlog.log.CheckpointedExtent;
import io.raftlog.log.LogSettings;
import io.raftlog.log.LogSplice;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.PinnedLog;
import io.raftlog.log.RemovedTombstones;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.seed.RaftLogHolds;
import io.raftlog.partition.seed.ReplicaSeeding;
import io.raftlog.partition.seed.ReplicaSpace;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedOffer;
import io.raftlog.partition.seed.SeedRejectedException;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Downloads the records that this replica lacks from another one, with its checkpoint, and opens them together with the records
 * that it has.
 *
 * <p>Thread-safe.
 */
final class ReplicaSeed implements Closeable {
    private final Disk disk;
    private final Path directory;
    private final LogSettings settings;
    private final ReplicaSeeding seeding;
    private final ReplicaSpace space;
    private final SeedSource source;
    private volatile @Nullable PartitionStateMachine replica;
    private volatile @Nullable String divergence;

    /** Whether the next seed must replace the replica's files, because damage in the way prevents continuing them. */
    private volatile boolean replacesAll;

    /** The end offset of the last seed that was offered. */
    private volatile long endOffset;

    ReplicaSeed(PartitionId id, Path directory, LogSettings settings, PartitionReplica.Seeds seeds) {
        this.disk = seeds.disk();
        this.directory = directory;
        this.settings = settings;
        this.space = seeds.space();
        this.source = seeds.source();
        this.seeding = new ReplicaSeeding(
                id.asUuid(),
                disk,
                directory,
                this::open,
                seeds.space(),
                task -> seeds.executors().apply(id).execute(task),
                this::check);
    }

    ReplicaSpace space() {
        return space;
    }

    /** Sets the replica whose records a seed continues. Without one, a seed has all records. */
    void continues(PartitionStateMachine machine) {
        replica = machine;
    }

    /** Why the replica's committed records are not those of the source; empty unless a seed has shown that. */
    Optional<String> divergence() {
        return Optional.ofNullable(divergence);
    }

    PartitionReplica.Backlog backlog(long logEndOffset) {
        return new PartitionReplica.Backlog(
                endOffset > logEndOffset ? seeding.remainingBytes() : 0, Math.max(endOffset, logEndOffset));
    }

    /**
     * Offers a log to a replica that has the committed records below {@code heldOffset}. The seed has only the later records,
     * unless they could not continue that replica's log.
     */
    static SeedOffer offer(
            PartitionLog log, PartitionCheckpoint state, byte[] checkpoint, long heldOffset, RaftLogHolds.Hold hold)
            throws IOException {
        PinnedLog all = log.pin(state.nextOffset());
        try {
            // The file is read after the pin, because compaction writes it before it replaces segments.
            long removedEnd = RemovedTombstones.endOffset(log);
            boolean overlaps = heldOffset > Math.max(state.logStartOffset(), log.startOffset())
                    && heldOffset <= state.nextOffset();
            long fingerprint = overlaps ? fingerprint(log, heldOffset) : 0;

            Optional<PinnedLog> tail =
                    overlaps && heldOffset >= removedEnd ? all.tailFrom(heldOffset) : Optional.empty();

            var origin = new SeedManifest.Origin(
                    state.logStartOffset(),
                    tail.isPresent() ? heldOffset : 0,
                    removedEnd,
                    fingerprint,
                    state.truncatedTerm());
            return new SeedOffer(state.applied(), state.nextOffset(), checkpoint, tail.orElse(all), hold, origin);
        } catch (IOException | RuntimeException e) {
            all.close();
            throw e;
        }
    }

    /**
     * Identifies the batch with the record before {@code endOffset}; 0 if it is empty or damaged. The low half covers what compaction
     * preserves. The high half is the batch's CRC, or 0 if compaction has rewritten it.
     */
    private static long fingerprint(PartitionLog log, long endOffset) throws IOException {
        try (StoredBatches found = log.find(endOffset - 1, log.endOffset(), 1)) {
            RecordBatch batch = RecordBatches.in(found.read()).iterator().next();
            int header = Objects.hash(batch.baseOffset(), batch.nextOffset(), batch.leaderEpoch(), batch.producerId());
            long crc =
                    batch.count() == batch.offsets() && batch.deleteHorizonMs().isEmpty() ? batch.crc() : 0;
            return batch.count() == 0 ? 0 : (crc << Integer.SIZE) | Integer.toUnsignedLong(header);
        } catch (CorruptLogException damaged) {
            return 0;
        }
    }

    /** Whether two fingerprints differ in a half that both know. */
    private static boolean differ(long one, long other) {
        return LongStream.of(0xFFFF_FFFFL, ~0xFFFF_FFFFL)
                .anyMatch(half -> (one & half) != 0 && (other & half) != 0 && (one & half) != (other & half));
    }

    private SeedSource.Session open(int nodeId, UUID groupId, long atLeastIndex) throws IOException {
        PartitionStateMachine own = replica;
        if (own == null) {
            return source.open(nodeId, groupId, atLeastIndex);
        }
        long committedEnd = own.committedEndOffset();
        // After a cut, a tiered replica may have no local batch that a seed could continue.
        boolean isRemoteOnly = committedEnd <= own.log().startOffset()
                && own.applied().remote().endOffset() > 0;
        long heldOffset = replacesAll || isRemoteOnly ? 0 : committedEnd;
        // The replica may have advanced while this attempt was queued. A source that is merely behind it must refuse.
        long appliedIndex = own.restored().map(EntryPosition::index).orElse(0L);
        SeedSource.Session session = source.open(nodeId, groupId, Math.max(atLeastIndex, appliedIndex), heldOffset);
        try {
            if (heldOffset > 0
                    && session.manifest().origin().truncatedTerm()
                            > own.applied().truncatedTerm()) {
                replacesAll = true;
                throw new SeedRejectedException(
                        "the partition was truncated meanwhile, so the next seed replaces all records");
            }
            requireSameHistory(session.manifest(), own.log(), heldOffset);
            makeRoom(session.manifest(), own);
            endOffset = session.manifest().endOffset();
            return session;
        } catch (IOException | RuntimeException e) {
            replacesAll |= e instanceof CorruptLogException;
            session.close();
            throw e;
        }
    }

    private void requireSameHistory(SeedManifest manifest, PartitionLog log, long heldOffset) throws IOException {
        SeedManifest.Origin origin = manifest.origin();
        if (origin.tailOffset() != 0 && origin.tailOffset() != heldOffset) {
            throw new SeedRejectedException(
                    "the seed begins at offset " + origin.tailOffset() + " instead of " + heldOffset);
        }

        long own = origin.fingerprint() == 0 ? 0 : fingerprint(log, heldOffset);
        if (manifest.endOffset() < heldOffset || differ(own, origin.fingerprint())) {
            throw diverged(heldOffset - 1);
        }
        if (origin.tailOffset() != 0) {
            // The installation reads this segment, and could not be undone.
            log.inspection().requireIntactBelow(heldOffset);
        }
    }

    /** Compares leader epochs, because the source has no fingerprint of a record that it has only in the bucket. */
    private void requireSameEpoch(PartitionCheckpoint seed, AppliedCommands own) throws SeedRejectedException {
        long last = own.nextOffset() - 1;
        int epoch = own.epochOf(last);
        if (epoch != RecordBatch.NO_LEADER_EPOCH
                && seed.truncatedTerm() == own.truncatedTerm()
                && seed.remote().segmentOf(last).isPresent()
                && last >= seed.logStartOffset()
                && seed.epochs().stream()
                        .filter(start -> start.startOffset() <= last)
                        .reduce((earlier, later) -> later)
                        .filter(start -> start.epoch() != epoch)
                        .isPresent()) {
            throw diverged(last);
        }
    }

    private SeedRejectedException diverged(long offset) {
        String reason = "the other replicas lack its committed record at offset " + offset;
        divergence = reason;
        return new SeedRejectedException(reason);
    }

    /** Deletes the records that have expired meanwhile. Requests a rebuild if only the replaced files are in the way. */
    private void makeRoom(SeedManifest manifest, PartitionStateMachine own) throws IOException {
        own.deleteExpired(manifest.origin().logStartOffset());
        long received = Stream.ofNullable(seeding.incoming().toFile().listFiles())
                .flatMap(Stream::of)
                .mapToLong(File::length)
                .sum();
        long free = Math.max(0, space.bytes()) + received;
        if (manifest.origin().tailOffset() == 0
                && manifest.totalBytes() > free
                && manifest.totalBytes() < free + own.log().sizeBytes()) {
            own.requestRebuild("its files are obsolete, and the disk has no room for the new ones beside them");
        }
    }

    /** See {@link ReplicaSeeding#ready}. */
    Optional<EntryPosition> ready(List<Integer> nodeIds, long atLeastIndex) {
        return seeding.ready(nodeIds, atLeastIndex);
    }

    /**
     * Replaces the replica's files with the downloaded seed, and opens the new files. The old files must be closed.
     *
     * @param applied this replica's state. A seed that lacks some of its records is installed only if they were truncated
     */
    OpenFiles install(AppliedCommands applied) throws IOException {
        PartitionCheckpoint checkpoint = checkpointIn(seeding.incoming());
        long committed = applied.nextOffset();
        if (checkpoint.nextOffset() < committed && checkpoint.truncatedTerm() <= applied.truncatedTerm()) {
            throw new IllegalStateException("the seed in " + seeding.incoming() + " ends at offset "
                    + checkpoint.nextOffset() + ", but records up to " + committed + " were committed");
        }
        seeding.install();
        replacesAll = false;
        return OpenFiles.open(directory, settings, disk);
    }

    private PartitionCheckpoint checkpointIn(Path received) throws IOException {
        return new CheckpointFile(disk, received)
                .read()
                .orElseThrow(() -> new CorruptLogException(received.resolve(CheckpointFile.NAME), 0, "is missing"));
    }

    /**
     * Opens the received files as a log, which checks every CRC and builds the indexes. The source may have sent damaged batches from its
     * disk. They are installed as damage and repaired like any other, so one lost batch does not prevent all copies.
     */
    private void check(Path received, SeedManifest manifest, BooleanSupplier wanted) throws IOException {
        if (manifest.files().size() < 2) {
            throw new SeedRejectedException("the seed of a partition needs at least one segment");
        }
        PartitionCheckpoint checkpoint = checkpointIn(received);
        if (!checkpoint.applied().equals(manifest.position()) || checkpoint.nextOffset() != manifest.endOffset()) {
            throw new CorruptLogException(
                    received.resolve(CheckpointFile.NAME),
                    0,
                    "ends with " + checkpoint.applied() + " and offset " + checkpoint.nextOffset()
                            + ", unlike the manifest, " + manifest.position() + " and " + manifest.endOffset());
        }
        PartitionStateMachine own = replica;
        if (own != null) {
            requireSameEpoch(checkpoint, own.applied());
        }
        long tailOffset = manifest.origin().tailOffset();
        var extent = new CheckpointedExtent(
                Math.max(tailOffset, checkpoint.extent().startOffset()), checkpoint.nextOffset());
        try (PartitionLog log = PartitionLog.open(received, settings, disk, extent, wanted)
                .orElseThrow(() -> new SeedUnavailableException("the seed in " + received + " is no longer needed"))) {
            if (log.endOffset() != checkpoint.nextOffset()
                    || (tailOffset == 0 ? log.startOffset() > extent.startOffset() : log.startOffset() != tailOffset)) {
                throw new CorruptLogException(
                        received,
                        0,
                        "holds offsets " + log.startOffset() + " to " + log.endOffset() + ", the checkpoint says "
                                + extent.startOffset() + " to " + checkpoint.nextOffset());
            }
            if (tailOffset != 0
                    && own != null
                    && log.inspection()
                            .damagedOffsets()
                            .intersects(Range.lessThan(own.log().endOffset()))) {
                // The installation of a tail would cut off the replica's own batches with these offsets.
                replacesAll = true;
                throw new SeedRejectedException(
                        "the seed in " + received + " is damaged where the replica may be intact");
            }
            RemovedTombstones.raise(log, manifest.origin().removedTombstonesEnd());
            if (tailOffset != 0) {
                LogSplice.markTail(disk, received, tailOffset);
            }
        }
    }

    @Override
    public void close() throws IOException {
        seeding.close();
    }
}
