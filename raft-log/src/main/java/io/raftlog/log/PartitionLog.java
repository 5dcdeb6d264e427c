package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.LocalDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * A partition's records on disk: record batches in segment files with sparse indexes.
 *
 * <p>Two threads may modify the log concurrently: the writer modifies the tail ({@link #append},
 * {@link #truncateTo}), and maintenance changes committed segments ({@link #roll}, {@link #deleteBefore}, compaction).
 * All other methods are thread-safe. After an I/O failure in either thread, all changes fail, because the on-disk state
 * is unknown until the log is reopened.
 */
public final class PartitionLog implements Closeable {
    private final Disk disk;
    private final Path directory;
    private final RecoveryReport recovery;
    private final LogReader reader;
    private final LogAccess access;
    private final LogInspection inspection;

    private volatile LogSettings settings;
    private volatile LogView view;
    private volatile long durableEndOffset;

    /** The bytes after the last batch that the active segment's file still has; see {@link #readTornTail}. Used only by the writer. */
    private long tornBytes;

    private PartitionLog(Disk disk, Path directory, LogSettings settings, LogView view, RecoveryReport recovery) {
        this.disk = disk;
        this.directory = directory;
        this.settings = settings;
        this.view = view;
        this.durableEndOffset = view.endOffset();
        this.recovery = recovery;
        this.access = new LogAccess(directory);
        this.inspection = new LogInspection(this, view);
        this.reader = new LogReader(disk, directory, () -> this.view, access::isClosed, inspection);
        this.tornBytes = recovery.tailCut().map(RecoveryReport.TailCut::bytes).orElse(0L);
    }

    /** Opens the log in a directory of the local file system; creates it if absent. */
    public static PartitionLog open(Path directory, LogSettings settings) throws IOException {
        return open(directory, settings, new LocalDisk());
    }

    /**
     * Opens the log in a directory; creates it if absent. Cuts off a torn tail of the last segment and rebuilds indexes
     * that do not match, see {@link #recovery}. Everything in the log is durable when this returns.
     *
     * @throws CorruptLogException if sealed segments are damaged or not contiguous, or the first one is missing
     */
    public static PartitionLog open(Path directory, LogSettings settings, Disk disk) throws IOException {
        PartitionLog log = open(directory, settings, disk, CheckpointedExtent.NONE);
        Optional<CorruptLogException> problem = log.view.segments().stream()
                .flatMap(segment -> segment.problem().stream())
                .findFirst();
        if (problem.isPresent()) {
            log.close();
            throw problem.get();
        }
        log.cutTornTail();
        return log;
    }

    /**
     * Like {@link #open(Path, LogSettings, Disk)}, but skips the CRC check of batches that are durable according to a
     * checkpoint. Damage among them does not prevent the opening; see {@link #inspection}. A torn tail stays in the file until
     * {@link #cutTornTail}, an append or a roll, because only the Raft log can tell whether it has committed batches.
     *
     * @throws CorruptLogException if no segment is left, or the segments contradict the checkpoint
     */
    public static PartitionLog open(Path directory, LogSettings settings, Disk disk, CheckpointedExtent known)
            throws IOException {
        return open(directory, settings, disk, known, () -> true).orElseThrow();
    }

    /**
     * Like {@link #open(Path, LogSettings, Disk, CheckpointedExtent)}, for a log without indexes, all of which must be read.
     *
     * @param wanted polled between segments
     * @return empty if {@code wanted} has returned false
     */
    public static Optional<PartitionLog> open(
            Path directory, LogSettings settings, Disk disk, CheckpointedExtent known, BooleanSupplier wanted)
            throws IOException {
        LogRecovery recovery = new LogRecovery(disk, directory, settings, known);
        LogView view;
        try {
            view = recovery.recover(wanted);
        } catch (CancellationException unwanted) {
            return Optional.empty();
        }
        var log = new PartitionLog(disk, directory, settings, view, recovery.report());
        settings.indexes().add(log);
        return Optional.of(log);
    }

    /** Returns the base offset of the first segment of a log that is not open, even if that one is lost; empty if it has no segment. */
    public static Optional<Long> startOffsetIn(Disk disk, Path directory) throws IOException {
        long recorded = new FirstSegment(disk, directory).read().orElse(Long.MAX_VALUE);
        return disk.list(directory).stream()
                .flatMap(name -> SegmentFiles.baseOfLog(name).or(() -> SegmentFiles.baseOfSwap(name)).stream())
                .min(Long::compare)
                .map(present -> Math.min(present, recorded));
    }

    /** Returns the base offset of the last segment of a log that is not open, which is where the sealed ones end; 0 if it has no segment. */
    public static long sealedEndIn(Disk disk, Path directory) throws IOException {
        return disk.list(directory).stream()
                .flatMap(name -> SegmentFiles.baseOfLog(name).stream())
                .reduce(0L, Math::max);
    }

    /**
     * Durably adds a segment after the last intact batch of a log, which sees it when it is opened again. A file of that name has no intact
     * batch, and is replaced.
     */
    public static void addSegment(Disk disk, Path directory, long baseOffset, List<ByteBuffer> batches)
            throws IOException {
        disk.replace(new SegmentFiles(directory, baseOffset).log(), batches);
    }

    /** Forces the segments of a log that is not open, which a killed process may have left in the page cache. */
    public static void forceFiles(Disk disk, Path directory) throws IOException {
        for (String name : disk.list(directory)) {
            if (SegmentFiles.baseOfLog(name).isPresent()) {
                try (DiskFile file = disk.open(directory.resolve(name))) {
                    file.force();
                }
            }
        }
        disk.syncDirectory(directory);
    }

    /** Durably deletes all files of a log that is not open, so that it begins again at an offset. After a crash the call must be repeated. */
    public static void deleteFiles(Disk disk, Path directory, long startOffset) throws IOException {
        for (String name : disk.list(directory)) {
            if (SegmentFiles.baseOfLog(name)
                            .or(() -> SegmentFiles.baseOfIndex(name))
                            .or(() -> SegmentFiles.baseOfSwap(name))
                            .isPresent()
                    || name.startsWith(FirstSegment.NAME)
                    || name.equals(RemovedTombstones.NAME)
                    || name.equals(CompactionProgress.FILE)) {
                disk.delete(directory.resolve(name));
            }
        }
        disk.syncDirectory(directory);
        if (startOffset > 0) {
            disk.create(new SegmentFiles(directory, startOffset).log()).close();
            disk.syncDirectory(directory);
        }
    }

    public Path directory() {
        return directory;
    }

    /** Returns the repairs that were made when the log was opened. */
    public RecoveryReport recovery() {
        return recovery;
    }

    /** The damage of this log. */
    public LogInspection inspection() {
        return inspection;
    }

    /** Base offset of the first segment. */
    public long startOffset() {
        return view.startOffset();
    }

    /** The base offset of the segment with an offset; that of the first or the last segment if none has it. */
    public long segmentBaseOf(long offset) {
        return view.segmentOf(offset).baseOffset();
    }

    /** Returns the log end offset, which is the base offset of the next appended batch. */
    public long endOffset() {
        return view.endOffset();
    }

    /** The offset below which all batches have been forced to disk. */
    public long durableEndOffset() {
        return durableEndOffset;
    }

    public int segmentCount() {
        return view.segments().size();
    }

    /** The heap bytes used by the indexes. */
    public long indexBytes() {
        return view.segments().stream()
                .mapToLong(segment -> segment.indexes().sparseBytes()
                        + segment.indexes().transactions().heapBytes())
                .sum();
    }

    /** The total size of the log's batches, in bytes. */
    public long sizeBytes() {
        return view.sizeBytes();
    }

    /** Estimates the size of the batches from this offset on, by the offset index. */
    public long bytesFrom(long offset) {
        LogView current = view;
        int first = current.indexOf(offset);
        long bytes = current.segments().stream()
                .skip(first)
                .mapToLong(current::limitOf)
                .sum();
        return offset >= current.endOffset()
                ? 0
                : bytes
                        - current.segments()
                                .get(first)
                                .indexes()
                                .floorPosition(Math.max(offset, current.startOffset()));
    }

    /**
     * Appends batches. They are readable at once and durable after the next {@link #flush}. All batches of one call go
     * to one segment file.
     *
     * @param spans the batches, contiguous from {@link #endOffset}
     * @param bytes the bytes of the batches; buffer boundaries need not be batch boundaries. The buffers' positions and
     *     limits are left unchanged
     */
    public void append(List<BatchSpan> spans, List<ByteBuffer> bytes) throws IOException {
        BatchRun run = BatchRun.following(view.endOffset(), spans, bytes);
        if (run.isEmpty()) {
            return;
        }
        access.write(() -> {
            cutTornTail();
            if (!fitsActive(run)) {
                access.force(this::rollActive);
            }
            appendToActive(run);
        });
    }

    private void appendToActive(BatchRun run) throws IOException {
        view.active().append(run.spans(), run.bytes());
        publish(current -> current.appended(run.sizeBytes(), run.endOffset()));
    }

    /**
     * Returns the first bytes of the torn tail, unchecked; empty if it is shorter. The tail is what follows the first invalid batch after
     * the checkpoint. If that was damaged after it was written, intact batches follow it. Called by the writer.
     */
    public Optional<ByteBuffer> readTornTail(int length) throws IOException {
        if (length > tornBytes) {
            return Optional.empty();
        }
        ByteBuffer bytes = ByteBuffer.allocate(length);
        view.active().readBytes(bytes, view.activeBytes());
        return Optional.of(bytes.flip());
    }

    /**
     * Makes the batches from an offset on a part of the torn tail, so that they can be {@linkplain #restore restored} again. No byte is
     * removed. Called by the writer.
     *
     * @return false, without a change, unless the offset is the end offset or that of an intact batch in the active segment
     */
    public boolean rewindTo(long offset) throws IOException {
        LogView before = view;
        Segment active = before.active();
        if (offset >= before.endOffset()
                || offset < active.baseOffset()
                || active.damageAround(offset).isPresent()) {
            return offset == before.endOffset();
        }
        int position = active.boundary(offset, before.activeBytes());
        if (position < 0) {
            return false;
        }
        access.write(() -> access.force(() -> {
            publish(current -> current.truncated(active, position, offset));
            deleteIndexes(active.files());
            // A crash must not pair the old indexes with restored batches.
            disk.syncDirectory(directory);
            active.forgetFrom(position, offset);
            tornBytes += before.activeBytes() - position;
            durableEndOffset = Math.min(durableEndOffset, offset);
        }));
        return true;
    }

    /**
     * Like {@link #append}, but overwrites only the start of the torn tail, and keeps the rest.
     *
     * @param damage why the bytes are not the batches that the spans describe; empty if they are
     */
    public void restore(List<BatchSpan> spans, ByteBuffer bytes, Optional<String> damage) throws IOException {
        if (tornBytes == 0) {
            append(spans, List.of(bytes));
            return;
        }
        LogView before = view;
        BatchRun run = BatchRun.following(before.endOffset(), spans, List.of(bytes));
        access.write(() -> {
            appendToActive(run);
            tornBytes = Math.max(0, tornBytes - run.sizeBytes());
            damage.ifPresent(reason -> inspection.add(
                    before.active(),
                    new Damage(
                            before.activeBytes(),
                            view.activeBytes(),
                            before.endOffset(),
                            run.endOffset(),
                            spans.size() == 1,
                            reason)));
        });
    }

    /** Durably copies what is left of the torn tail to a file in the log's directory, and returns that. Called by the writer. */
    public Optional<Path> keepTornTail() throws IOException {
        if (tornBytes == 0) {
            return Optional.empty();
        }
        Path kept = directory.resolve(view.endOffset() + ".cut");
        disk.delete(kept);
        try (DiskFile file = disk.create(kept)) {
            var source = new SalvagingReader(view.active().file());
            ByteBuffer window = ByteBuffer.allocate(BatchCursor.SCAN_WINDOW_BYTES);
            for (long at = 0; at < tornBytes; at += window.capacity()) {
                source.read(
                        window.clear().limit((int) Math.min(window.capacity(), tornBytes - at)),
                        view.activeBytes() + at);
                file.write(List.of(window.flip()), at);
            }
            file.force();
        }
        disk.syncDirectory(directory);
        return Optional.of(kept);
    }

    /** Durably removes what is left of the torn tail. Called by the writer. */
    public void cutTornTail() throws IOException {
        if (tornBytes > 0) {
            access.write(() -> access.force(() -> {
                view.active().file().truncate(view.activeBytes());
                view.active().force();
                tornBytes = 0;
            }));
        }
    }

    /** Records what a check of a view has found. Returns false, and does nothing, if the log was truncated since. */
    boolean setConditionUnlessTruncated(LogView checked, Segment segment, SegmentCondition found) throws IOException {
        boolean[] set = new boolean[1];
        access.withoutWrites(() -> {
            set[0] = view.truncations() == checked.truncations();
            if (set[0]) {
                segment.setCondition(found);
            }
        });
        return set[0];
    }

    /** Whether these batches may go to the active segment. An empty segment takes batches of any size. */
    private boolean fitsActive(BatchRun run) {
        LogView current = view;
        return current.activeBytes() == 0
                || ((long) current.activeBytes() + run.sizeBytes() <= settings.segmentBytes()
                        && run.endOffset() - current.active().baseOffset() <= Integer.MAX_VALUE);
    }

    /**
     * Rolls the active segment. The old file is forced before the new one is created, because recovery assumes that
     * sealed segments are complete.
     */
    private void rollActive() throws IOException {
        LogView current = view;
        current.active().seal(disk);
        // Recovery trusts the time index of a segment that has a successor, so that index must be durable first.
        disk.syncDirectory(directory);
        durableEndOffset = current.endOffset();
        Segment next = LogRecovery.newSegment(disk, new SegmentFiles(directory, current.endOffset()), settings);
        disk.syncDirectory(directory);
        publish(before -> before.rolled(next));
        current.active().file().unpin();
    }

    /**
     * Seals the active segment and starts a new one, unless the active segment is empty. Only sealed segments can be
     * deleted or compacted.
     */
    public void roll() throws IOException {
        access.write(() -> {
            if (view.activeBytes() > 0) {
                cutTornTail();
                access.force(this::rollActive);
            }
        });
    }

    /** Sets the segment size from the next append on. */
    public void segmentBytes(int bytes) {
        settings = new LogSettings(bytes, settings.indexIntervalBytes(), settings.files(), settings.indexes());
    }

    /** Returns the current segments in offset order. The last one is the active segment. */
    public List<SegmentInfo> segments() throws IOException {
        return reader.segments();
    }

    /** Forces the batches that were appended before the call. Appends need not wait for it. */
    public void flush() throws IOException {
        access.force(() -> {
            LogView current = view;
            if (durableEndOffset < current.endOffset()) {
                current.active().force();
                durableEndOffset = current.endOffset();
            }
        });
    }

    /**
     * Saves the active segment's index entries for batches below an offset, so that opening the log need not scan these
     * batches. The index files become durable with the next sync of the directory. Any thread may call this method.
     *
     * @param offset at most {@link #durableEndOffset}; the log must never be truncated below this offset
     */
    public void saveIndexesBelow(long offset) throws IOException {
        Segment active = view.active();
        if (active.baseOffset() < offset && active.retain()) {
            try {
                active.saveIndexesBelow(offset, disk);
            } finally {
                active.release();
            }
        }
    }

    /**
     * Durably truncates the log to {@code offset}. Does nothing if {@code offset} is at or beyond the end offset.
     *
     * @throws IllegalArgumentException if {@code offset} lies inside a batch or below the start offset; the log is then
     *     unchanged
     */
    public void truncateTo(long offset) throws IOException {
        access.withoutWrites(() -> {
            if (offset < view.endOffset()) {
                truncate(offset);
            }
        });
    }

    private void truncate(long offset) throws IOException {
        LogView current = view;
        if (offset < current.startOffset()) {
            throw new IllegalArgumentException(
                    "cannot truncate to offset " + offset + ", " + directory + " begins at " + current.startOffset());
        }
        int kept = current.indexOf(offset);
        Segment last = current.segments().get(kept);
        Optional<Damage> around = last.damageAround(offset);
        int position = around.isPresent() ? around.get().endPosition() : last.boundary(offset, current.limitOf(last));
        if (position < 0) {
            throw new IllegalArgumentException(
                    "cannot truncate to offset " + offset + ", it lies inside a batch of " + last.path());
        }
        access.write(() -> access.force(() -> {
            // Publish the new view before modifying the files, so that concurrent readers detect the truncation and
            // retry.
            publish(before -> before.truncated(last, position, offset));
            for (int i = current.segments().size() - 1; i > kept; i--) {
                delete(current.segments().get(i));
            }
            deleteIndexes(last.files());
            last.truncateTo(position, offset);
            tornBytes = 0;
            durableEndOffset = offset;
            if (around.isPresent()) {
                // Only a successor can tell where a segment ends whose last batches are damaged.
                rollActive();
            }
        }));
    }

    /** Deletes the segments that lie wholly below {@code offset}, but never the active one. */
    public void deleteBefore(long offset) throws IOException {
        access.maintain(() -> {
            long newFirst = view.segmentOf(offset).baseOffset();
            if (newFirst <= view.startOffset()) {
                return;
            }
            // Record the new first segment before deleting any: otherwise recovery after a crash would report the
            // deleted segments as lost.
            new FirstSegment(disk, directory).advanceTo(newFirst);
            while (view.segments().size() > 1 && view.segments().get(1).baseOffset() <= newFirst) {
                Segment first = view.segments().get(0);
                publish(current -> current.without(first));
                delete(first);
            }
        });
    }

    /**
     * Returns the aborted transactions that overlap the offsets from {@code from} (inclusive) to {@code to}
     * (exclusive). The range must lie below the last stable offset.
     */
    public List<AbortedTransaction> abortedIn(long from, long to) throws IOException {
        return reader.abortedIn(from, to);
    }

    /** Returns the offset of the abort marker that follows the first {@code skipped} ones at or after {@code offset}. */
    public Optional<Long> abortMarkerFrom(long offset, int skipped) throws IOException {
        return reader.abortMarkerFrom(offset, skipped);
    }

    /** A snapshot of the log for compaction. The log may change afterwards. */
    public LogView view() {
        return view;
    }

    public Disk disk() {
        return disk;
    }

    public LogSettings settings() {
        return settings;
    }

    /**
     * Replaces a file in the log's directory atomically and durably. A failure leaves the log usable.
     *
     * @throws LogClosedException if the log is closed, because its directory may belong to another log by then
     */
    public void replaceFile(String name, ByteBuffer content) throws IOException {
        access.whileOpen(() -> disk.replace(directory.resolve(name), content));
    }

    /**
     * Replaces contiguous sealed segments by a cleaned one. A crash leaves either all the old segments or the cleaned
     * one.
     *
     * @param cleaned the new segment, which must be complete and durable and still have its temporary name
     * @return false if some of the segments no longer exist; nothing was replaced then
     */
    public boolean replace(List<Segment> sealed, Segment cleaned) throws IOException {
        boolean[] replaced = new boolean[1];
        access.maintain(() -> {
            if (!view.containsSealed(sealed)) {
                return;
            }
            SegmentSwap swap = new SegmentSwap(disk, cleaned.files());
            swap.begin();
            // Publish the new view before detaching the old files. A reader that can no longer open an old file
            // retries, and must then see the new view.
            publish(current -> current.replaced(sealed, cleaned));
            sealed.forEach(Segment::detach);
            try {
                swap.finish(sealed.stream().map(Segment::baseOffset).toList());
                cleaned.file().unpin();
                cleaned.saveIndexes(disk);
                disk.syncDirectory(directory);
            } finally {
                for (Segment old : sealed) {
                    old.release();
                }
            }
            replaced[0] = true;
        });
        return replaced[0];
    }

    /** Whether the log owns this segment. The log may own a cleaned segment even if {@link #replace} has thrown. */
    public boolean owns(Segment segment) {
        return view.segments().contains(segment);
    }

    /**
     * Unlinks a segment's files at once; readers keep their open file. The directory is synced after each segment: if a
     * crash undid only some deletions, the log would have a gap.
     */
    private void delete(Segment segment) throws IOException {
        segment.detach();
        disk.delete(segment.path());
        disk.syncDirectory(directory);
        deleteIndexes(segment.files());
        disk.delete(segment.files().transactionIndex());
        segment.release();
    }

    /**
     * Deletes the offset and time indexes, but keeps the transaction index. Recovery treats a missing transaction index
     * as empty if the other two exist, so deleting the transaction index first could expose aborted records.
     */
    private void deleteIndexes(SegmentFiles files) throws IOException {
        disk.delete(files.offsetIndex());
        disk.delete(files.timeIndex());
        disk.delete(files.checksum());
    }

    /**
     * Returns whole batches, starting with the batch that contains {@code offset} and ending at or before
     * {@code endOffset}. The first non-empty batch is included even if it exceeds {@code maxBytes}, unless more than
     * 128 empty batches precede it. All non-empty batches come from the same segment. The range must be committed, and
     * the caller must close the result.
     *
     * @throws OffsetDeletedException if {@code offset} lies below the start
     */
    public StoredBatches find(long offset, long endOffset, int maxBytes) throws IOException {
        return reader.find(offset, endOffset, maxBytes);
    }

    /**
     * Like {@link #find}, but also returns the aborted transactions that have records among these batches.
     *
     * @param lastStableOffset the exclusive upper bound of the read; every transaction that began below it must have
     *     ended
     */
    public CommittedBatches findCommitted(long offset, long lastStableOffset, int maxBytes) throws IOException {
        return reader.findCommitted(offset, lastStableOffset, maxBytes);
    }

    /**
     * Reads exactly {@code length} bytes, starting with the batch at {@code baseOffset}. The bytes must have been
     * written by a single append.
     *
     * @throws OffsetDeletedException if {@code baseOffset} lies below the start
     * @throws BatchMissingException if no batch begins there, or the segment ends too early
     */
    public ByteBuffer readExactly(long baseOffset, int length) throws IOException {
        return reader.readExactly(baseOffset, length);
    }

    /**
     * Keeps everything below {@code endOffset} readable until the result is closed, even if segments are deleted or
     * replaced; {@link PinnedLog} describes the one case in which a read can still fail. The offsets must be committed.
     *
     * @throws IllegalArgumentException if {@code endOffset} lies inside a batch or beyond the end
     */
    public PinnedLog pin(long endOffset) throws IOException {
        return reader.pin(endOffset);
    }

    /** The largest timestamp of all records; {@link TimeIndex#NO_TIMESTAMP} if there are none. */
    public long largestTimestamp() {
        return reader.largestTimestamp();
    }

    /** The first record with this timestamp or a later one, among the batches that end at or below {@code endOffset}. */
    public Optional<FoundOffset> offsetForTime(long timestampMs, long endOffset) throws IOException {
        return reader.offsetForTime(timestampMs, 0, endOffset);
    }

    /** Like {@link #offsetForTime(long, long)}, but only from {@code fromOffset} on. */
    public Optional<FoundOffset> offsetForTime(long timestampMs, long fromOffset, long endOffset) throws IOException {
        return reader.offsetForTime(timestampMs, fromOffset, endOffset);
    }

    /**
     * Returns the first record with the largest timestamp; empty if no record has a timestamp. The search starts at
     * {@code fromOffset} and covers the batches that end at or below {@code endOffset}. Decodes at most two batches.
     */
    public Optional<FoundOffset> offsetOfLargestTimestamp(long fromOffset, long endOffset) throws IOException {
        return reader.offsetOfLargestTimestamp(fromOffset, endOffset);
    }

    /** Forces the log and its indexes to disk, and closes the files. Idempotent. */
    @Override
    public void close() throws IOException {
        access.close(this::closeFiles);
    }

    private void closeFiles() throws IOException {
        settings.indexes().remove(this);
        try {
            if (!access.hasFailed()) {
                view.active().seal(disk);
                disk.syncDirectory(directory);
            }
        } finally {
            for (Segment segment : view.segments()) {
                // Readers that are still active must not reopen the file by its path, because a copy from another
                // replica (a seed) may replace the directory.
                segment.detach();
                segment.release();
            }
        }
    }

    /** Whether the log was closed. */
    public boolean isClosed() {
        return access.isClosed();
    }

    /**
     * Updates the view atomically, so that the writer and the maintenance thread never overwrite each other's update.
     */
    private synchronized void publish(UnaryOperator<LogView> change) {
        view = change.apply(view);
    }
}
