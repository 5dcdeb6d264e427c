package io.raftlog.raft.journal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The Raft log of one replica. All entries are in memory, without their data. An append is durable once the
 * {@link Journal} has it. The log is {@linkplain SavedLog saved} in the group's directory when it is purged or closed,
 * and when the journal needs the room.
 *
 * <p>A truncation has no record of its own. It becomes durable with the entry that replaces the truncated ones. Their data
 * is overwritten only after that, so a durable entry without its data always means damage, and never a crash.
 *
 * <p>Thread-safe. Reads, appends and truncations do no I/O. Callers must serialize appends and truncations.
 */
public final class ReplicaLog {
    /**
     * The journaled data after which the state machine's files are forced in the background. Small steps keep the disk's
     * queue short for the journal's own forces, and leave little to force when one of those files is rolled.
     */
    static final long WRITEBACK_BYTES = 1 << 20;

    private final Disk disk;
    private final Path directory;
    private final Journal journal;
    private final EntryData data;
    private final long id;
    private final List<LongConsumer> flushListeners = new CopyOnWriteArrayList<>();

    @GuardedBy("this")
    private final ArrayList<LogEntryProto> entries;

    @GuardedBy("this")
    private long startIndex;

    @GuardedBy("this")
    private long flushIndex;
    /** The sequence of the last append. */
    @GuardedBy("this")
    private long sequence;
    /** The appends that are not durable yet, oldest first. They may have been truncated since. */
    @GuardedBy("this")
    private final ArrayDeque<Append> unflushed = new ArrayDeque<>();
    /** The appends up to this sequence are durable, or superseded by a seed. */
    @GuardedBy("this")
    private long flushedSequence;

    /** The sequence of the first append after the last truncation; 0 if there was none. */
    @GuardedBy("this")
    private long truncationSequence;

    @GuardedBy("this")
    private Optional<LogEntryProto> members;

    @GuardedBy("this")
    private boolean closed;

    /** Held while the log is saved or written back. If both locks are needed, this one is taken first. */
    private final Object saveLock = new Object();

    @GuardedBy("saveLock")
    private long savedSequence;

    /** The last write of entry data. Used only by the journal's writer, as are the following fields. */
    private CompletableFuture<Void> dataWritten = CompletableFuture.completedFuture(null);

    private CompletableFuture<Void> writeback = CompletableFuture.completedFuture(null);
    /** Counts towards the next writeback. Other forces do not reset it, because that would align the logs. */
    private long journaledBytes;

    private ReplicaLog(Disk disk, Path directory, Journal journal, EntryData data, SavedLog saved) {
        this.disk = disk;
        this.directory = directory;
        this.journal = journal;
        this.data = data;
        this.id = saved.id();
        this.entries = new ArrayList<>(saved.entries());
        this.startIndex = saved.startIndex();
        this.members = saved.members();
        this.flushIndex = saved.endIndex() - 1;
        this.sequence = saved.sequence();
        this.flushedSequence = sequence;
        this.savedSequence = sequence;
        // The id is random, so evenly loaded logs do not all force their files at the same time.
        this.journaledBytes = Math.floorMod(id, WRITEBACK_BYTES);
    }

    /** Opens the log that is saved in a group's directory. The journal must have no later records of it. */
    public static ReplicaLog open(Disk disk, Path directory, Journal journal, EntryData data) throws IOException {
        SavedLog saved = SavedLog.read(disk, directory)
                .orElseThrow(() -> new CorruptLogException(directory.resolve(SavedLog.FILE), 0, "is missing"));
        return new ReplicaLog(disk, directory, journal, data, saved);
    }

    /** See {@link SavedLog#id}. */
    public long id() {
        return id;
    }

    /** The sequence up to which all appends are durable. */
    public synchronized long flushedSequence() {
        return flushedSequence;
    }

    /** @param listener receives a sequence up to which all appends have become durable; must not block */
    public void onFlush(LongConsumer listener) {
        flushListeners.add(listener);
    }

    /** The index of the first entry, or of the next entry if there is none. */
    public synchronized long startIndex() {
        return startIndex;
    }

    /** The index of the next entry. */
    public synchronized long endIndex() {
        return startIndex + entries.size();
    }

    /** The index up to which all entries are durable with their data, inclusive. */
    public synchronized long flushIndex() {
        return flushIndex;
    }

    /** Returns an entry without its data; null if the log does not have it. */
    public synchronized @Nullable LogEntryProto get(long index) {
        return index >= startIndex && index < endIndex() ? entries.get((int) (index - startIndex)) : null;
    }

    /** The last entry; null if the log is empty. */
    public synchronized @Nullable LogEntryProto last() {
        return get(endIndex() - 1);
    }

    /** Returns the entries that the log has from {@code from}, inclusive, to {@code to}, exclusive. */
    public synchronized List<LogEntryProto> entries(long from, long to) {
        long first = Math.max(from, startIndex);
        long end = Math.min(to, endIndex());
        return first < end
                ? List.copyOf(entries.subList((int) (first - startIndex), (int) (end - startIndex)))
                : List.of();
    }

    /**
     * Appends the next entry.
     *
     * @param entry the entry without its data
     * @param entryData its data, which {@link EntryData#writeData} must be able to write from now on
     * @return completes with the index once the entry is durable. It also completes if the entry was truncated
     *     meanwhile, which is harmless, because such an entry can never be committed
     */
    public synchronized CompletableFuture<Long> append(LogEntryProto entry, ByteString entryData) {
        if (entry.getIndex() != endIndex()) {
            throw new IllegalArgumentException("entry " + entry.getIndex() + " where " + endIndex() + " must follow");
        }
        var append = new Append(this, sequence + 1, entry, entryData, new CompletableFuture<>());
        if (closed || !journal.offer(append)) {
            return CompletableFuture.failedFuture(new IOException("the Raft log in " + directory + " is closed"));
        }
        sequence++;
        entries.add(entry);
        unflushed.add(append);
        return append.flushed();
    }

    /** Completes once all earlier appends are durable. */
    public synchronized CompletableFuture<Long> flushed() {
        return unflushed.isEmpty()
                ? CompletableFuture.completedFuture(flushIndex)
                : unflushed.getLast().flushed();
    }

    /** Removes the entries from {@code index} on, inclusive. The log must have that entry. */
    public synchronized void truncate(long index) {
        entries.subList((int) (index - startIndex), entries.size()).clear();
        flushIndex = Math.min(flushIndex, index - 1);
        truncationSequence = sequence + 1;
    }

    /** Whether this append or a later one replaces truncated entries. */
    private synchronized boolean truncatesFrom(Append append) {
        return truncationSequence >= append.sequence();
    }

    /**
     * Writes the data of this log's part of a batch. Data that needs a force is written on another thread, and so is
     * data that has to wait for it.
     *
     * @param maxJournaledBytes the largest entry data that the batch has a copy of
     * @param batchForced completes once the journal has forced the batch
     */
    void writeData(List<Append> appends, int maxJournaledBytes, CompletableFuture<Void> batchForced, Executor forces) {
        if (truncatesFrom(appends.get(0))) {
            dataWritten = CompletableFuture.allOf(dataWritten, batchForced);
        }
        boolean journaled = true;
        long bytes = 0;
        for (Append append : appends) {
            journaled &= append.data().size() <= maxJournaledBytes;
            bytes += append.data().size();
        }
        if (!journaled) {
            dataWritten = dataWritten.thenRunAsync(() -> writeAndForce(appends), forces);
            return;
        }
        dataWritten = dataWritten.thenRun(() -> write(appends));
        journaledBytes += bytes;
        if (journaledBytes >= WRITEBACK_BYTES && writeback.isDone()) {
            journaledBytes %= WRITEBACK_BYTES;
            writeback = dataWritten.thenRunAsync(this::writeBack, forces);
        }
    }

    /** The lock keeps the state machine's files open, because a close needs it too. */
    private void writeBack() {
        synchronized (saveLock) {
            try {
                if (!isClosed()) {
                    data.forceData();
                }
            } catch (RuntimeException e) {
                journal.fail(e, List.of());
            }
        }
    }

    private void writeAndForce(List<Append> appends) {
        write(appends);
        data.forceData();
    }

    /** Writes each run of consecutive indexes with one call. A truncation lies between two runs. */
    private void write(List<Append> appends) {
        boolean hasData = false;
        for (int i = 0; i < appends.size(); i++) {
            long index = appends.get(i).entry().getIndex();
            hasData |= !appends.get(i).data().isEmpty();
            if (hasData
                    && (i + 1 == appends.size() || appends.get(i + 1).entry().getIndex() != index + 1)) {
                data.writeData(index);
                hasData = false;
            }
        }
    }

    /** Called once the journal has forced the batch that was last passed to {@link #writeData}. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles the failure.
    void journaled(Append last) {
        dataWritten.whenComplete((written, failure) -> {
            if (failure == null) {
                complete(last.sequence());
            } else {
                journal.fail(Objects.requireNonNullElse(failure.getCause(), failure), List.of(last));
            }
        });
    }

    private void complete(long through) {
        var done = new ArrayList<Append>();
        synchronized (this) {
            while (!unflushed.isEmpty() && unflushed.getFirst().sequence() <= through) {
                done.add(unflushed.remove());
            }
            done.forEach(this::advanceTo);
        }
        flushListeners.forEach(listener -> listener.accept(through));
        done.forEach(append -> append.flushed().complete(append.entry().getIndex()));
    }

    @SuppressWarnings("ReferenceEquality") // An entry may be truncated and appended again. Only its last append counts.
    @GuardedBy("this")
    private void advanceTo(Append durable) {
        flushedSequence = Math.max(flushedSequence, durable.sequence());
        if (get(flushIndex + 1) == durable.entry()) {
            flushIndex++;
        }
    }

    /** Fails all appends that are not durable. Their outcome is unknown. */
    void fail(Throwable cause) {
        List<Append> failed;
        synchronized (this) {
            failed = List.copyOf(unflushed);
        }
        failed.forEach(append -> append.flushed().completeExceptionally(cause));
    }

    /** Saves all durable appends, so that the log no longer needs their records. */
    void save() throws IOException {
        synchronized (saveLock) {
            SavedLog durable = durableFrom(startIndex());
            if (durable.sequence() > savedSequence) {
                save(durable);
            }
        }
    }

    /** Saves the log again if its file is damaged on the device. Returns the damage; empty if there was none. */
    public Optional<String> scrub() throws IOException {
        synchronized (saveLock) {
            Optional<String> damage = isClosed()
                    ? Optional.empty()
                    : SavedLog.fileIn(disk, directory).damage();
            if (damage.isPresent()) {
                save(durableFrom(startIndex()));
            }
            return damage;
        }
    }

    private synchronized SavedLog durableFrom(long index) {
        return new SavedLog(id, flushedSequence, index, entries(index, flushIndex + 1), members);
    }

    @GuardedBy("saveLock")
    private void save(SavedLog state) throws IOException {
        data.forceData();
        state.write(disk, directory);
        savedSequence = state.sequence();
    }

    /**
     * Durably removes the entries up to {@code index}, inclusive. They must be committed and flushed. After a failure
     * the log still has them in memory, and may have them after a restart.
     *
     * @throws IOException also if the log is closed
     */
    public void purge(long index) throws IOException {
        synchronized (saveLock) {
            requireOpen();
            if (index >= startIndex()) {
                save(durableFrom(index + 1));
                removeBefore(index + 1);
            }
        }
    }

    private synchronized void removeBefore(long index) {
        entries.subList(0, (int) Math.min(index - startIndex, entries.size())).clear();
        entries.trimToSize();
        startIndex = index;
    }

    /**
     * Durably discards all entries, because a seed has replaced the state machine's files.
     *
     * @param index the last entry that the seed includes; the log must have no later one
     */
    public void restartAfter(long index) throws IOException {
        synchronized (saveLock) {
            requireOpen();
            synchronized (this) {
                if (index < endIndex() - 1) {
                    throw new IllegalArgumentException("entry " + (endIndex() - 1) + " follows a seed up to " + index);
                }
                removeBefore(index + 1);
                flushIndex = index;
                flushedSequence = sequence;
            }
            save(durableFrom(index + 1));
        }
    }

    /** See {@link SavedLog#members}. */
    public synchronized Optional<LogEntryProto> members() {
        return members;
    }

    /**
     * Notes a configuration entry that was applied or came with a seed. It is durable on return, unless it only repeats the
     * members at a later index, as the first entry of each term does.
     */
    public void setMembers(LogEntryProto configuration) throws IOException {
        // Most calls must not wait for a save that is in progress.
        synchronized (this) {
            boolean repeats = members.filter(before -> before.getIndex() <= configuration.getIndex()
                            && before.getConfigurationEntry().equals(configuration.getConfigurationEntry()))
                    .isPresent();
            members = Optional.of(configuration);
            if (repeats) {
                return;
            }
        }
        synchronized (saveLock) {
            requireOpen();
            save(durableFrom(startIndex()));
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    private void requireOpen() throws IOException {
        if (isClosed()) {
            throw new IOException("the Raft log in " + directory + " is closed");
        }
    }

    /**
     * Waits for the appends in flight, and saves the log. The state machine's files must still be open. Idempotent.
     *
     * @throws IOException if the log could not be saved. It must then not be opened again before the node restarts
     */
    public void close() throws IOException {
        synchronized (this) {
            closed = true;
        }
        flushed().exceptionally(reportedByJournal -> -1L).join();
        save();
        journal.forget(this);
    }

    /**
     * Closes the log without saving it, because its replica is being deleted. If the replica is opened again after all, its
     * durable mark reveals any loss.
     */
    public void discard() {
        synchronized (saveLock) {
            synchronized (this) {
                closed = true;
            }
            savedSequence = Long.MAX_VALUE;
        }
    }
}
