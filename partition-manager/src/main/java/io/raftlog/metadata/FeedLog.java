package io.raftlog.metadata;

import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.FeedChanges;
import io.raftlog.metadata.v1.FeedEntry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The commands that a voter has applied most recently, kept in memory for observers.
 *
 * <p>Thread-safe; changed only by the apply thread of the metadata group.
 */
public final class FeedLog {
    /** The limit on the heap of the commands. An observer that needs older ones takes the whole state. */
    static final int MAX_BYTES = 8 << 20;

    /** A response ends with the command that reaches this size. */
    static final int RESPONSE_BYTES = 1 << 20;

    private static final int ENTRY_OVERHEAD_BYTES = 96;

    private final Deque<FeedEntry> entries = new ArrayDeque<>();
    private long bytes;

    /** All commands after this index are kept. */
    private long startIndex = -1;

    private long appliedIndex = -1;
    private long changedIndex = -1;

    FeedLog() {}

    /** Whether observers need a command. They run no group coordinator, but its epoch decides transactions. */
    static boolean carries(Command command) {
        return command.hasBarrier() ? command.getBarrier().getDigestId() != 0 : !command.hasAppendGroupRecords();
    }

    /** Records an applied command that observers need. */
    synchronized void add(FeedEntry entry) {
        entries.addLast(entry);
        bytes += sizeOf(entry);
        while (bytes > MAX_BYTES) {
            FeedEntry oldest = entries.removeFirst();
            bytes -= sizeOf(oldest);
            startIndex = oldest.getIndex();
        }
        announce(entry.getIndex());
    }

    /** Records an applied entry that observers do not need. */
    synchronized void skip(long index) {
        appliedIndex = index;
    }

    /** Like {@link #skip}, but wakes the observers, for example because the entry begins a new leader's term. */
    synchronized void announce(long index) {
        appliedIndex = index;
        changedIndex = index;
        notifyAll();
    }

    /** Drops all commands, and continues after the given index. */
    synchronized void reset(long index) {
        entries.clear();
        bytes = 0;
        startIndex = index;
        announce(index);
    }

    /** A copy that includes the entry at this index has every change that was applied here. */
    synchronized long changedIndex() {
        return changedIndex;
    }

    /** Blocks until something has changed after {@code index}, or until the timeout. */
    public synchronized void await(long index, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (long left = timeout.toNanos(); changedIndex <= index && left > 0; left = deadline - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
    }

    /** Returns the next changes after {@code index}; empty if an observer at that index needs the whole state. */
    public synchronized Optional<FeedChanges> after(long index) {
        if (index < 0 || index < startIndex) {
            return Optional.empty();
        }
        // Search from the end, because observers are usually up to date.
        Deque<FeedEntry> missing = new ArrayDeque<>();
        for (Iterator<FeedEntry> newestFirst = entries.descendingIterator(); newestFirst.hasNext(); ) {
            FeedEntry entry = newestFirst.next();
            if (entry.getIndex() <= index) {
                break;
            }
            missing.addFirst(entry);
        }
        FeedChanges.Builder changes =
                FeedChanges.newBuilder().setAfterIndex(index).setIndex(appliedIndex);
        long size = 0;
        for (FeedEntry entry : missing) {
            changes.addEntries(entry);
            size += sizeOf(entry);
            if (size >= RESPONSE_BYTES) {
                changes.setIndex(entry.getIndex());
                break;
            }
        }
        return Optional.of(changes.build());
    }

    private static int sizeOf(FeedEntry entry) {
        return ENTRY_OVERHEAD_BYTES + entry.getCommand().size();
    }
}
