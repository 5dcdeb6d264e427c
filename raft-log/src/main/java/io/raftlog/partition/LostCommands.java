package io.raftlog.partition;

import com.google.common.collect.Comparators;
import io.raftlog.log.IntactBatches;
import io.raftlog.log.OffsetDeletedException;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicaFiles.Rebuilt;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the commands of a lost Raft log from the batches in the partition's log. A batch has all that its command had,
 * except the owner of its producer and the number of its transaction.
 */
public final class LostCommands {
    private static final Logger LOG = LoggerFactory.getLogger(LostCommands.class);

    /** The batches of one read fit into one command, however small they are. */
    private static final int READ_BYTES = PartitionLogCommandCodec.MAX_COMMAND_BYTES / 2;

    /** Below the number of any transaction. So one that stays open has no known outcome, and is aborted and reported. */
    private static final long UNKNOWN_TRANSACTION = -1;

    /** Every version reads the format of this level. */
    private static final int CLUSTER_LEVEL = 1;

    /** That many failed elections would hardly change exactly one bit of the term. */
    private static final int UNLIKELY_TERM_JUMP = 64;

    /** More entries than a Raft log has, so that none of a replica's saved ones continues an advanced checkpoint. */
    private static final long SKIPPED_ENTRIES = 1L << 40;

    private LostCommands() {}

    /**
     * Gives a quarantined replica whose checkpoint is damaged or lost one of the empty state before its first segment. The commands
     * for all its batches can then be rebuilt. Does nothing if the replica opens as it is.
     */
    public static void replaceLostCheckpoint(Disk disk, Path directory) throws IOException {
        Optional<Long> start =
                disk.isDirectory(directory) ? PartitionLog.startOffsetIn(disk, directory) : Optional.empty();
        var file = new CheckpointFile(disk, directory);
        try {
            if (start.isEmpty() || file.read().isPresent() || start.get() == 0) {
                return;
            }
        } catch (CorruptLogException damaged) {
            LOG.warn("the state of a quarantined replica is rebuilt from its batches: {}", damaged.getMessage());
        }
        file.write(emptyAt(start.get()), CLUSTER_LEVEL);
    }

    /**
     * A way to continue with a copy that has a batch whose command cannot be rebuilt: one that is damaged, or a transaction marker that
     * compaction has emptied. The copy keeps all its records, and forgets its producers and the changes of its queues since its checkpoint.
     *
     * @param checkpoint is past the last such batch, whether that was committed or not
     * @param committedOffset the end of the copy's own checkpoint
     * @param lastTerm the term of its last intact batch
     * @param endOffset the offset after that batch, or after the sealed segments if these end with damage
     */
    public record Skip(PartitionCheckpoint checkpoint, long committedOffset, long lastTerm, long endOffset) {
        /** Call it only for the copy with which a recovery continues, because its records then count as committed. */
        public void apply(Disk disk, Path directory) throws IOException {
            new CheckpointFile(disk, directory).write(checkpoint, CLUSTER_LEVEL);
        }
    }

    /**
     * Finds out whether a {@link Skip} would make a copy longer, and changes nothing. If intact batches or sealed segments follow the usable ones, it reads
     * all batches after the checkpoint, which must not be damaged.
     *
     * @param usableEnd the end offset that a recovery reaches without a skip
     */
    public static Optional<Skip> findSkip(Disk disk, Path directory, long usableEnd) throws IOException {
        if (!disk.isDirectory(directory)) {
            return Optional.empty();
        }
        long sealedEnd = PartitionLog.sealedEndIn(disk, directory);
        if (sealedEnd <= usableEnd
                && !IntactBatches.read(disk, directory, usableEnd, Long.MAX_VALUE)
                        .batches()
                        .hasRemaining()) {
            return Optional.empty();
        }
        PartitionCheckpoint before = new CheckpointFile(disk, directory).read().orElseGet(() -> emptyAt(0));
        List<EpochStart> epochs = new ArrayList<>(before.epochs());
        long end = before.nextOffset();
        long offset = end;
        for (long from = -1; offset > from; ) {
            from = offset;
            for (RecordBatch batch : RecordBatches.in(
                    IntactBatches.read(disk, directory, from, Long.MAX_VALUE).batches())) {
                if (batch.baseOffset() != offset || isEmptiedMarker(batch)) {
                    end = batch.nextOffset();
                }
                if (epochs.isEmpty() || epochs.getLast().epoch() != batch.leaderEpoch()) {
                    epochs.add(new EpochStart(batch.leaderEpoch(), offset));
                }
                offset = batch.nextOffset();
            }
        }
        // Damage at the end of a sealed segment is no torn tail, even if no batch follows.
        long nextOffset = offset < sealedEnd ? sealedEnd : end;
        if (nextOffset <= Math.max(usableEnd, before.nextOffset())) {
            return Optional.empty();
        }
        Comparator<EpochStart> byEpoch = Comparator.comparingInt(EpochStart::epoch);
        long lastEpoch = !epochs.isEmpty() && Comparators.isInOrder(epochs, byEpoch)
                ? epochs.getLast().epoch()
                : 1;
        epochs.removeIf(epoch -> epoch.startOffset() >= nextOffset);
        // No CRC covers an epoch. If one is out of order, it is unknown which is wrong, and none is kept.
        boolean ordered = !epochs.isEmpty() && Comparators.isInOrder(epochs, byEpoch);
        long term = Math.max(before.applied().term(), ordered ? epochs.getLast().epoch() : 1);
        var checkpoint = new PartitionCheckpoint(
                new EntryPosition(term, before.applied().index() + SKIPPED_ENTRIES),
                nextOffset,
                before.logStartOffset(),
                ordered ? epochs : List.of(),
                new ProducerTable(),
                before.queues(),
                before.truncatedTerm(),
                before.compactionLimit(),
                before.remote());
        return Optional.of(
                new Skip(checkpoint, before.nextOffset(), Math.max(term, lastEpoch), Math.max(offset, sealedEnd)));
    }

    private static PartitionCheckpoint emptyAt(long offset) {
        // The first entry of a Raft log is a configuration, and so changes no state.
        return new PartitionCheckpoint(
                new EntryPosition(1, 0),
                offset,
                offset,
                List.of(),
                new ProducerTable(),
                StoredQueues.getDefaultInstance(),
                0,
                PartitionCheckpoint.NO_COMPACTION_LIMIT,
                offset == 0 ? RemoteSegments.NONE : RemoteSegments.LOST);
    }

    private static boolean isEmptiedMarker(RecordBatch batch) {
        return batch.isControl() && TransactionMarker.in(batch).isEmpty();
    }

    /** See {@link io.raftlog.raft.ReplicaFiles#commandsFrom}. */
    static Optional<List<Rebuilt>> rebuild(PartitionLog log, long from, long termBefore) throws IOException {
        List<Rebuilt> commands = new ArrayList<>();
        long term = Math.max(1, termBefore);
        try {
            for (long offset = from; offset < log.endOffset(); ) {
                List<RecordBatch> batches = batchesOfOneTerm(log, offset);
                if (batches.isEmpty() || batches.get(0).baseOffset() != offset) {
                    return Optional.empty();
                }
                long epoch = hasFlippedEpoch(log, batches, term)
                        ? term
                        : batches.get(0).leaderEpoch();
                if (epoch < term) {
                    return offset == from && termBefore > 0 ? Optional.of(List.of()) : Optional.empty();
                }
                term = epoch;
                var append = new AppendBatches(
                        term,
                        offset,
                        batches.stream().map(LostCommands::describe).toList());
                commands.add(
                        new Rebuilt(term, PartitionLogCommandCodec.encode(append, CLUSTER_LEVEL), append.sizeBytes()));
                offset = append.nextOffset();
            }
        } catch (OffsetDeletedException | CorruptLogException | CorruptBatchException e) {
            return Optional.empty();
        }
        return Optional.of(commands);
    }

    /**
     * Whether a batch is the only one with its epoch because of a flipped bit, which no CRC shows. It would otherwise decide which copy
     * is the most up-to-date. Readers then find the batch damaged.
     *
     * @param before the epoch of its predecessor
     */
    private static boolean hasFlippedEpoch(PartitionLog log, List<RecordBatch> batches, long before)
            throws IOException {
        RecordBatch batch = batches.get(0);
        long difference = Integer.toUnsignedLong(batch.leaderEpoch() ^ (int) before);
        if (batches.size() > 1 || Long.bitCount(difference) != 1) {
            return false;
        }
        return batch.nextOffset() == log.endOffset()
                ? difference >= UNLIKELY_TERM_JUMP
                : batchesOfOneTerm(log, batch.nextOffset()).get(0).leaderEpoch() == before;
    }

    private static List<RecordBatch> batchesOfOneTerm(PartitionLog log, long offset) throws IOException {
        ByteBuffer bytes;
        try (StoredBatches found = log.find(offset, log.endOffset(), READ_BYTES)) {
            bytes = found.read();
        }
        List<RecordBatch> batches = new ArrayList<>();
        for (RecordBatch batch : RecordBatches.in(bytes)) {
            if (!batches.isEmpty() && batch.leaderEpoch() != batches.get(0).leaderEpoch()) {
                break;
            }
            batches.add(batch);
        }
        return batches;
    }

    private static BatchMeta describe(RecordBatch batch) {
        Optional<TransactionMarker> marker = TransactionMarker.in(batch);
        if (isEmptiedMarker(batch)) {
            throw new CorruptBatchException("compaction has removed the marker at offset " + batch.baseOffset());
        }
        BatchMeta meta = BatchMeta.of(batch);
        return batch.isTransactional() ? meta.in(new TransactionPart(UNKNOWN_TRANSACTION, marker.orElse(null))) : meta;
    }
}
