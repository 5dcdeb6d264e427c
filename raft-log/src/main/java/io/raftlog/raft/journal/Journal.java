package io.raftlog.raft.journal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.raft.FailStop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A write-ahead log that many {@linkplain ReplicaLog Raft logs} share. The writer takes all waiting appends, writes them
 * once and forces them once (group commit). It never waits for more.
 *
 * <p>Small entry data is copied into the journal, so the state machine's files need no force. Large data is forced in
 * those files instead, in parallel with the journal, and only its own group waits for that.
 *
 * <p>Two files are written in turn, each from its start, so that a force rarely changes a file's size. A full file is
 * <em>released</em> by saving every log that has records in it. Its records then do no harm, because recovery skips
 * what a saved log supersedes. While the other file is not released, the active one grows, but takes no entry data.
 *
 * <p>Thread-safe. Any failure halts the node and fails all later appends, because a failed fsync must not be retried.
 */
public final class Journal implements AutoCloseable {
    /** The maximum size of an entry without its data. */
    public static final int MAX_ENTRY_BYTES = 2 << 20;
    /** An upper bound for the bytes that Ratis adds to a command: term, index and request metadata. */
    public static final int ENTRY_OVERHEAD_BYTES = 4 << 10;
    /** The largest entry data that is journaled. Above it, writing the data twice costs more than a second fsync. */
    public static final int MAX_DATA_BYTES = 128 << 10;

    /** A batch ends at this size, which bounds how long its first append waits for the others. */
    private static final int MAX_BATCH_BYTES = 4 << 20;

    /**
     * Preallocates a file's next part. A force that changes a file's size must also commit the file system's own journal, which takes several
     * writes, and waits for the data of other files. {@code fallocate} would not help, because the first write to each block changes metadata too.
     */
    private static final ByteBuffer ZEROS = ByteBuffer.allocate(1 << 20).asReadOnlyBuffer();

    /** A file is preallocated in at least this many steps, so that a small journal stays small. */
    private static final int MIN_PREALLOCATIONS = 256;

    /**
     * @param writer writes the batches; it gets one task at a time
     * @param forces writes and forces the entry data that is not journaled, and forces the rest in the background
     * @param saves saves the logs of a full file
     */
    public record Threads(Executor writer, Executor forces, Executor saves) {}

    /** One of the two files. It is created with its first batch. */
    private static final class JournalFile {
        final Path path;
        /** The logs that have records in this file, each with the completion of its last one. */
        final Map<ReplicaLog, CompletableFuture<Long>> logs = new ConcurrentHashMap<>();

        volatile @Nullable DiskFile file;
        long position;
        /** The file's length, which includes preallocated zeros and the records of an earlier pass. */
        long size;

        /** Whether the file is deleted once it is released. Used only by the writer. */
        boolean expired;

        JournalFile(Path path) {
            this.path = path;
        }
    }

    private final Disk disk;
    private final Path directory;
    private final long fileBytes;
    private final Threads threads;
    private final FailStop failStop;
    private final List<JournalFile> files;

    /** Whether the journal has failed or is closed. */
    private volatile boolean stopped;
    /** Held while the node halts, so that the writer begins no batch meanwhile. */
    private final Object haltLock = new Object();

    @GuardedBy("this")
    private final ArrayDeque<Append> queue = new ArrayDeque<>();

    @GuardedBy("this")
    private long queuedBytes;

    @GuardedBy("this")
    private boolean writing;

    @GuardedBy("this")
    private boolean expiryDue;

    /** The index of the active file. Used only by the writer, as is {@link #release}. */
    private int active;
    /** The release of the other file. */
    private CompletableFuture<Void> release = CompletableFuture.completedFuture(null);

    /**
     * @param prefix the path of both files, without their number. {@link JournalRecovery#finish} must have deleted them
     * @param fileBytes the size at which a file is full
     */
    public Journal(Disk disk, Path prefix, long fileBytes, Threads threads, FailStop failStop) {
        this.disk = disk;
        this.directory = Objects.requireNonNull(prefix.getParent());
        this.fileBytes = fileBytes;
        this.threads = threads;
        this.failStop = failStop;
        this.files = List.of(new JournalFile(Path.of(prefix + ".0")), new JournalFile(Path.of(prefix + ".1")));
    }

    /** Queues an append. Does not block. Returns false if the journal has failed or is closed. */
    synchronized boolean offer(Append append) {
        if (stopped) {
            return false;
        }
        queue.add(append);
        queuedBytes += bytesOf(append);
        scheduleWriter();
        return true;
    }

    /**
     * Makes the journal release and delete its files, as far as it can now. A record is gone after the second call, unless a release takes
     * that long. A quiet journal would otherwise keep the copies of deleted records for ever. Does not block.
     */
    public synchronized void expire() {
        expiryDue = !stopped;
        scheduleWriter();
    }

    /** About the size of the next batch. */
    public synchronized long queuedBytes() {
        return queuedBytes;
    }

    private static long bytesOf(Append append) {
        return append.entry().getSerializedSize()
                + (long) Math.min(append.data().size(), MAX_DATA_BYTES);
    }

    @GuardedBy("this")
    private void scheduleWriter() {
        if (!writing && (expiryDue || !queue.isEmpty())) {
            writing = true;
            threads.writer().execute(this::writeNextBatch);
        }
    }

    private void writeNextBatch() {
        boolean expires = takeExpiry();
        List<Append> batch = takeBatch();
        try {
            synchronized (haltLock) {
                if (stopped) {
                    throw new IOException("the journal has failed or is closed");
                }
            }
            if (expires) {
                expireFiles();
            }
            if (!batch.isEmpty()) {
                write(batch);
            }
        } catch (Throwable e) {
            fail(e, batch);
        }
        synchronized (this) {
            writing = false;
            scheduleWriter();
        }
    }

    private synchronized boolean takeExpiry() {
        boolean due = expiryDue;
        expiryDue = false;
        return due;
    }

    private void expireFiles() {
        files.forEach(each -> each.expired = each.file != null);
        if (files.stream().anyMatch(each -> each.expired) && isReleased()) {
            changeFiles();
        }
    }

    private synchronized List<Append> takeBatch() {
        var batch = new ArrayList<Append>();
        for (long bytes = 0; bytes < MAX_BATCH_BYTES && !queue.isEmpty(); ) {
            Append next = queue.remove();
            batch.add(next);
            bytes += bytesOf(next);
            queuedBytes -= bytesOf(next);
        }
        return batch;
    }

    private void write(List<Append> batch) throws IOException {
        JournalFile target = activeFile();
        int maxDataBytes = target.position < fileBytes ? MAX_DATA_BYTES : 0;
        var records = new ArrayList<ByteBuffer>();
        var byLog = new LinkedHashMap<ReplicaLog, List<Append>>();
        for (Append append : batch) {
            ByteString data = append.data().size() <= maxDataBytes ? append.data() : ByteString.EMPTY;
            records.addAll(JournalRecordHeader.encode(
                    append.log().id(), append.sequence(), append.entry().toByteArray(), data));
            byLog.computeIfAbsent(append.log(), log -> new ArrayList<>()).add(append);
            target.logs.put(append.log(), append.flushed());
        }
        var forced = new CompletableFuture<Void>();
        byLog.forEach((log, appends) -> log.writeData(appends, maxDataBytes, forced, threads.forces()));
        appendAndForce(target, records);
        forced.complete(null);
        byLog.forEach((log, appends) -> log.journaled(appends.getLast()));
    }

    /** Returns the file for the next batch. Changes files if the active one is full and the other one is released. */
    private JournalFile activeFile() {
        if (files.get(active).position >= fileBytes && isReleased()) {
            changeFiles();
        }
        return files.get(active);
    }

    private void changeFiles() {
        JournalFile full = files.get(active);
        release = release(full);
        if (full.expired) {
            full.expired = false;
            release = release.thenRunAsync(() -> delete(full), threads.saves());
        }
        active = 1 - active;
        files.get(active).position = 0;
    }

    private void delete(JournalFile released) {
        try (DiskFile file = released.file) {
            if (file != null && !stopped) {
                released.file = null;
                released.size = 0;
                disk.delete(released.path);
                disk.syncDirectory(directory);
            }
        } catch (IOException e) {
            fail(e, List.of());
            throw new CompletionException(e);
        }
    }

    private boolean isReleased() {
        return release.isDone() && !release.isCompletedExceptionally();
    }

    private CompletableFuture<Void> release(JournalFile full) {
        var saves = new ArrayList<CompletableFuture<Void>>();
        // The order of the map differs between processes, and a simulation must be repeatable.
        full.logs.entrySet().stream()
                .sorted(Map.Entry.comparingByKey(Comparator.comparingLong(ReplicaLog::id)))
                .forEach(last -> saves.add(last.getValue().thenRunAsync(() -> save(last.getKey()), threads.saves())));
        return CompletableFuture.allOf(saves.toArray(CompletableFuture[]::new)).thenRun(full.logs::clear);
    }

    private void save(ReplicaLog log) {
        try {
            log.save();
        } catch (IOException | RuntimeException e) {
            fail(e, List.of());
            throw new CompletionException(e);
        }
    }

    private void appendAndForce(JournalFile target, List<ByteBuffer> records) throws IOException {
        DiskFile file = target.file;
        if (file == null) {
            disk.createDirectories(directory);
            file = disk.create(target.path);
            target.file = file;
            disk.syncDirectory(directory);
        }
        long bytes = records.stream().mapToLong(ByteBuffer::remaining).sum();
        long end = target.position + bytes;
        int zeros = (int) Math.min(ZEROS.capacity(), fileBytes / MIN_PREALLOCATIONS);
        // Zeros would double the writes of large batches, and save no commit.
        if (end > target.size && bytes < zeros) {
            records.add(ZEROS.slice(0, zeros));
            target.size = end + zeros;
        }
        file.write(records, target.position);
        file.force();
        target.position = end;
        target.size = Math.max(target.size, end);
    }

    /** Forgets a log that was saved and closed. */
    void forget(ReplicaLog log) {
        files.forEach(file -> file.logs.remove(log));
    }

    /** Halts the node, unless the journal has failed or was closed before. Fails these appends and all queued ones. */
    void fail(Throwable cause, List<Append> appends) {
        Throwable reason = cause instanceof UncheckedIOException ? Objects.requireNonNull(cause.getCause()) : cause;
        try {
            halt(reason);
        } finally {
            appends.forEach(append -> append.log().fail(reason));
            failQueued(reason);
        }
    }

    /** Appends are refused only after the halt, because Ratis would log each refusal as another error. */
    private void halt(Throwable reason) {
        synchronized (haltLock) {
            try {
                if (!stopped) {
                    failStop.halt("writing the Raft log failed", reason);
                }
            } finally {
                stopped = true;
            }
        }
    }

    private void failQueued(Throwable reason) {
        List<Append> queued;
        synchronized (this) {
            queued = List.copyOf(queue);
            queue.clear();
            queuedBytes = 0;
        }
        queued.forEach(append -> append.log().fail(reason));
    }

    /** Closes the files. Deletes them if all logs were closed, so that the next start has nothing to replay. */
    @Override
    public void close() throws IOException {
        stopped = true;
        failQueued(new IOException("the journal is closed"));
        boolean needed = files.stream().anyMatch(file -> !file.logs.isEmpty());
        for (JournalFile each : files) {
            DiskFile file = each.file;
            if (file != null) {
                file.close();
                if (!needed) {
                    disk.delete(each.path);
                }
            }
        }
    }
}
