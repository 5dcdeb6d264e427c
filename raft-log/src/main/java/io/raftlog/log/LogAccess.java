package io.raftlog.log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The locks of a log: one for its writer, one for its maintenance (retention and compaction). After a failed write the
 * log takes no more changes, because what is on disk is unknown until it is opened again.
 *
 * <p>Thread-safe.
 */
final class LogAccess {
    /** Held during an operation at the end of the log. Maintenance rarely takes it. */
    private final ReentrantLock writing = new ReentrantLock();
    /** Held while sealed segments are deleted or replaced. */
    private final ReentrantLock upkeep = new ReentrantLock();

    private final Path directory;
    private volatile boolean closed;
    private volatile boolean failed;

    LogAccess(Path directory) {
        this.directory = directory;
    }

    interface Work {
        void run() throws IOException;
    }

    /** Changes the end of the log. A failure is final. */
    void write(Work work) throws IOException {
        exclusively(writing, () -> change(work));
    }

    /**
     * Blocks changes at the end of the log while it runs. Changes nothing itself, except through {@link #write}. A
     * failure is not final.
     */
    void withoutWrites(Work work) throws IOException {
        exclusively(writing, work);
    }

    /** Changes segments before the active one. A failure is final. */
    void keepUp(Work work) throws IOException {
        exclusively(upkeep, () -> change(work));
    }

    /** Waits for both locks, then runs this as the last change. Does nothing if the log is closed. */
    void close(Work last) throws IOException {
        writing.lock();
        upkeep.lock();
        try {
            if (!closed) {
                closed = true;
                last.run();
            }
        } finally {
            upkeep.unlock();
            writing.unlock();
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
