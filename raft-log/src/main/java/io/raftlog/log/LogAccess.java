package io.raftlog.log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Guards changes to a log with three locks: for the writer, for maintenance (retention and compaction) and for forces. After
 * a failed write the log rejects all changes, because its on-disk state is unknown until it is reopened.
 *
 * <p>Thread-safe.
 */
final class LogAccess {
    /**
     * Held while the tail of the log is modified by an append, truncation or roll. Maintenance rarely takes it.
     */
    private final ReentrantLock writeLock = new ReentrantLock();
    /** Held while sealed segments are deleted or replaced. */
    private final ReentrantLock maintenanceLock = new ReentrantLock();

    /**
     * Held while the active segment is forced or replaced. Appends do not take it. Forces must not overlap, because Linux
     * reports a failed write to only one of them. It is taken after the other locks.
     */
    private final ReentrantLock forceLock = new ReentrantLock();

    private final Path directory;
    private volatile boolean closed;
    private volatile boolean failed;

    LogAccess(Path directory) {
        this.directory = directory;
    }

    interface Work {
        void run() throws IOException;
    }

    /** Runs an operation that modifies the tail of the log. If it fails, the log rejects all further changes. */
    void write(Work work) throws IOException {
        exclusively(writeLock, () -> change(work));
    }

    /**
     * Runs an action under the write lock, so that only the action's own calls of {@link #write} can modify the tail of
     * the log. A failure of the action itself leaves the log usable.
     */
    void withoutWrites(Work work) throws IOException {
        exclusively(writeLock, work);
    }

    /** Runs an operation that forces or replaces the active segment. If it fails, the log rejects all further changes. */
    void force(Work work) throws IOException {
        exclusively(forceLock, () -> change(work));
    }

    /** Runs an operation that modifies sealed segments. If it fails, the log rejects all further changes. */
    void maintain(Work work) throws IOException {
        exclusively(maintenanceLock, () -> change(work));
    }

    /** Runs an action while the log cannot be closed. A failure of the action leaves the log usable. */
    void whileOpen(Work work) throws IOException {
        exclusively(maintenanceLock, work);
    }

    /**
     * Acquires all locks, marks the log as closed and runs {@code last}. Does nothing if the log is already closed.
     */
    void close(Work last) throws IOException {
        writeLock.lock();
        maintenanceLock.lock();
        forceLock.lock();
        try {
            if (!closed) {
                closed = true;
                last.run();
            }
        } finally {
            forceLock.unlock();
            maintenanceLock.unlock();
            writeLock.unlock();
        }
    }

    boolean isClosed() {
        return closed;
    }

    boolean hasFailed() {
        return failed;
    }

    private void exclusively(ReentrantLock lock, Work work) throws IOException {
        lock.lock();
        try {
            requireUsable();
            work.run();
        } finally {
            lock.unlock();
        }
    }

    private void change(Work work) throws IOException {
        boolean done = false;
        try {
            work.run();
            done = true;
        } finally {
            // Never clear the failure flag after a success. Writes and maintenance hold different locks, so a
            // concurrent change may just have failed.
            if (!done) {
                failed = true;
            }
        }
    }

    private void requireUsable() throws IOException {
        if (closed) {
            throw new LogClosedException(directory, null);
        }
        if (failed) {
            throw new IOException(directory + " failed before: its on-disk state is unknown until it is reopened");
        }
    }
}
