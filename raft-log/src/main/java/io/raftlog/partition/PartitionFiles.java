package io.raftlog.partition;

import com.google.common.collect.Range;
import io.raftlog.log.BatchMissingException;
import io.raftlog.log.IntactBatches;
import io.raftlog.log.OffsetDeletedException;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Truncate;
import io.raftlog.partition.seed.Retirement;
import io.raftlog.raft.DamagedEntryException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a partition's log against the commands of its Raft log before the Raft log is opened.
 *
 * <p>Confined to one thread.
 */
final class PartitionFiles implements ReplicaFiles {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionFiles.class);

    private final OpenFiles files;
    private final PartitionLog log;

    private long lastTerm;

    PartitionFiles(OpenFiles files) {
        this.files = files;
        this.log = files.log();
    }

    @Override
    public Path directory() {
        return log.directory();
    }

    @Override
    public Optional<String> problemWith(EntryPosition entry, ByteBuffer command, Depth depth) {
        PartitionLogCommand decoded;
        try {
            decoded = PartitionLogCommandCodec.decode(command);
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        if (!(decoded instanceof AppendBatches append)) {
            return Optional.empty();
        }
        if (append.baseOffset() < log.startOffset() || append.nextOffset() > log.endOffset()) {
            return Optional.of("its records have offsets %d to %d, but %s holds %d to %d"
                    .formatted(
                            append.baseOffset(),
                            append.nextOffset(),
                            log.directory(),
                            log.startOffset(),
                            log.endOffset()));
        }
        if (isDamaged(append)) {
            return log.inspection().firstProblem();
        }
        // An older copy of a segment may have valid batches that were truncated since. They begin where a term does.
        boolean beginsTerm = append.term() != lastTerm;
        lastTerm = append.term();
        return depth == Depth.CONTENT || beginsTerm ? compare(append) : Optional.empty();
    }

    @Override
    public void restore(ByteBuffer command, ByteBuffer data) throws IOException {
        try {
            if (PartitionLogCommandCodec.decode(command) instanceof AppendBatches append
                    && append.baseOffset() >= files.applied().nextOffset()) {
                if (isDamaged(append)) {
                    // Nobody knows where in the damage the entry belongs. The repair takes it from there.
                    Retirement.keep(log.disk(), log.directory(), append.baseOffset(), data);
                } else {
                    files.writes().restore(append, data, Optional.empty());
                }
            }
        } catch (IllegalArgumentException doesNotFit) {
            // The entry does not continue the log. The caller's next check reports that.
        }
    }

    @Override
    public boolean salvage(ByteBuffer command, boolean committed) throws IOException {
        AppendBatches append;
        try {
            if (!(PartitionLogCommandCodec.decode(command) instanceof AppendBatches decoded)) {
                return false;
            }
            append = decoded;
        } catch (IllegalArgumentException undecodable) {
            return false;
        }
        if (isDamaged(append)) {
            return committed && append.nextOffset() <= log.endOffset();
        }
        if (append.baseOffset() < files.applied().nextOffset()) {
            return false;
        }
        if (!files.writes().rewindTo(append.baseOffset())) {
            // The entry is in a sealed segment. Its damage is then found and repaired like that before the checkpoint.
            boolean isPresent = append.baseOffset() >= log.startOffset() && append.nextOffset() <= log.endOffset();
            if (committed && isPresent) {
                log.inspection().suspect(append.baseOffset());
            }
            return committed && isPresent;
        }
        Optional<ByteBuffer> bytes = log.readTornTail(append.sizeBytes());
        Optional<String> damage = bytes.flatMap(found -> mismatch(log, append, found));
        if (bytes.isEmpty() || (damage.isPresent() && !committed)) {
            return false;
        }
        files.writes().restore(append, bytes.get(), damage);
        lastTerm = append.term();
        return true;
    }

    @Override
    public void restoreBehindGap(List<Journaled> entries) throws IOException {
        long end = log.endOffset();
        if (IntactBatches.read(log.disk(), log.directory(), end, Long.MAX_VALUE)
                .batches()
                .hasRemaining()) {
            return;
        }
        // Each run without a gap becomes a segment, by its base offset.
        NavigableMap<Long, List<ByteBuffer>> runs = new TreeMap<>();
        for (Journaled entry : entries) {
            if (PartitionLogCommandCodec.decode(entry.command()) instanceof AppendBatches append
                    && append.baseOffset() >= end
                    && mismatch(log, append, entry.data().duplicate()).isEmpty()) {
                if (runs.isEmpty() || append.baseOffset() > end) {
                    runs.put(append.baseOffset(), new ArrayList<>());
                }
                runs.lastEntry().getValue().add(entry.data());
                end = append.nextOffset();
            }
        }
        for (Map.Entry<Long, List<ByteBuffer>> run : runs.entrySet()) {
            PartitionLog.addSegment(log.disk(), log.directory(), run.getKey(), run.getValue());
            LOG.warn("{} gets the batches from offset {} on from a damaged journal", log.directory(), run.getKey());
        }
    }

    @Override
    public long endOffset(List<ByteBuffer> commands) {
        long end = files.applied().nextOffset();
        for (ByteBuffer command : commands) {
            PartitionLogCommand decoded = PartitionLogCommandCodec.decode(command);
            if (decoded instanceof AppendBatches append) {
                end = append.nextOffset();
            } else if (decoded instanceof Truncate truncate) {
                end = truncate.offset();
            }
        }
        return end;
    }

    @Override
    public Optional<List<Rebuilt>> commandsFrom(long offset, long term) throws IOException {
        return LostCommands.rebuild(log, offset, term);
    }

    private boolean isDamaged(AppendBatches append) {
        return !log.inspection().isIntact()
                && log.inspection()
                        .damagedOffsets()
                        .intersects(Range.closedOpen(append.baseOffset(), append.nextOffset()));
    }

    @Override
    public void keepRemainder() throws IOException {
        log.keepTornTail()
                .ifPresent(kept ->
                        LOG.warn("the batches after the damage at offset {} are kept in {}", log.endOffset(), kept));
    }

    @Override
    public void force() throws IOException {
        log.flush();
    }

    private Optional<String> compare(AppendBatches append) {
        try {
            readEntry(log, append);
            return Optional.empty();
        } catch (DamagedEntryException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Reads the command's batches from the partition log, and checks that each matches its metadata in the command.
     *
     * @throws DamagedEntryException if the log does not contain the batches, or has other batches at their offsets
     */
    static ByteBuffer readEntry(PartitionLog log, AppendBatches append) throws IOException {
        try {
            ByteBuffer bytes = log.readExactly(append.baseOffset(), append.sizeBytes());
            Optional<String> mismatch = mismatch(log, append, bytes);
            if (mismatch.isPresent()) {
                throw new DamagedEntryException(mismatch.get());
            }
            return bytes;
        } catch (OffsetDeletedException | BatchMissingException | CorruptLogException e) {
            throw new DamagedEntryException(e);
        }
    }

    private static Optional<String> mismatch(PartitionLog log, AppendBatches append, ByteBuffer bytes) {
        Iterator<RecordBatch> found = RecordBatches.in(bytes).iterator();
        long offset = append.baseOffset();
        for (BatchMeta expected : append.batches()) {
            if (!nextMatches(found, expected, offset, append.term())) {
                return Optional.of(
                        "the batch at offset " + offset + " of " + log.directory() + " does not match its Raft entry");
            }
            offset += expected.count();
        }
        return Optional.empty();
    }

    private static boolean nextMatches(Iterator<RecordBatch> found, BatchMeta expected, long offset, long term) {
        try {
            return found.hasNext() && matches(expected, offset, term, found.next());
        } catch (CorruptBatchException malformed) {
            return false;
        }
    }

    private static boolean matches(BatchMeta expected, long offset, long term, RecordBatch found) {
        return expected.describes(found, offset) && found.leaderEpoch() == (int) term && found.crcMatches();
    }
}
