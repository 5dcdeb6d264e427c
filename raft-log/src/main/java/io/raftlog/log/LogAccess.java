package io.raftlog.log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The locks of a log: one for its writer, one for its maintenance (retention and compaction). After a failed write the
 * log rejects all changes, because what is on disk is unknown until it is opened again.
 *
 * <p>Thread-safe.
 */
final class LogAccess {
    /** Held during an operation at the end of the log. Maintenance rarely takes it. */
    private final ReentrantLock writeLock = new ReentrantLock();
    /** Held while sealed segments are deleted or replaced. */
    private final ReentrantLock maintenanceLock = new ReentrantLock();

    private final Path directory;
    private volatile boolean closed;
    private volatile boolean failed;

    LogAccess(Path directory) {
        this.directory = directory;
    }

    interface Work {
        void run() throws IOException;
    }

    /** Runs a change at the end of the log. After a failure the log rejects all changes. */
    void write(Work work) throws IOException {
        exclusively(writeLock, () -> change(work));
    }

    /**
     * Runs an action while the end of the log cannot change, except through nested calls of {@link #write}. A failure
     * of the action itself leaves the log usable.
     */
    void withoutWrites(Work work) throws IOException {
        exclusively(writeLock, work);
    }

    /** Runs a change of sealed segments. After a failure the log rejects all changes. */
    void maintain(Work work) throws IOException {
        exclusively(maintenanceLock, () -> change(work));
    }

    /** Waits for both locks, then runs {@code last} as the log's final change. Does nothing if the log is closed. */
    void close(Work last) throws IOException {
        writeLock.lock();
        maintenanceLock.lock();
        try {
            if (!closed) {
                closed = true;
                last.run();
            }
        } finally {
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
            failed |= !done;
        }
    }

    private void requireUsable() throws IOException {
        if (closed) {
            throw new LogClosedException(directory, null);
        }
        if (failed) {
            throw new IOException(directory + " failed before: what is on disk is unknown until it is opened again");
        }
    }
}
