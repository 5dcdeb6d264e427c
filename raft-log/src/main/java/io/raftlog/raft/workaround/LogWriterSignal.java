package io.raftlog.raft.workaround;

import java.util.Date;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.apache.ratis.server.RaftServer;

/**
 * Replaces the condition on which a group's Raft log writer thread waits for work.
 *
 * <p>In Ratis 3.3.0 the thread polls once a second to check whether its group is closing. It therefore wakes up in
 * every idle group, and closing a group has to wait for the next poll. With the replacement, the thread sleeps until
 * there is work or its group closes.
 */
// Ratis calls the await methods in a loop.
@SuppressWarnings("WaitNotInLoop")
public final class LogWriterSignal implements Condition {
    private static final long WHILE_OPEN_NANOS = TimeUnit.MINUTES.toNanos(1);
    /**
     * The wait timeout while the group is closing. The log's writer thread must poll then: its stop flag is set only
     * after the last wake-up signal, so it could otherwise sleep again and miss the flag.
     */
    private static final long WHILE_CLOSING_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Object writer;
    private final Condition work;
    private final Lock lock;
    /** Whether the group is closing. Guarded by {@link #lock}. */
    private boolean closing;
    /** Whether {@link LogWriterBuffer} has replaced the writer's buffer. Used only by the log writer thread. */
    private boolean bufferReplaced;

    private LogWriterSignal(Object writer, Condition work, Lock lock) {
        this.writer = writer;
        this.work = work;
        this.lock = lock;
    }

    /**
     * Wraps the log writer's condition, unless it is already wrapped. Signals are forwarded to the original condition.
     */
    public static LogWriterSignal replaceIn(RaftServer.Division division) {
        try {
            Object writer = RatisInternals.get(division.getRaftLog(), "fileLogWorker");
            Object queue = RatisInternals.get(writer, "queue");
            Lock lock = (Lock) RatisInternals.get(queue, "lock");
            return RatisInternals.replace(
                    queue,
                    "notEmpty",
                    LogWriterSignal.class,
                    before -> new LogWriterSignal(writer, (Condition) before, lock));
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    private static IllegalStateException unsupported(ReflectiveOperationException e) {
        return new IllegalStateException("this version of Ratis is not supported: its log writer has changed", e);
    }

    public void groupCloses() {
        lock.lock();
        try {
            closing = true;
            work.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Waits until there is work or the group is closing. Always returns 0, so that Ratis assumes a timeout and rechecks
     * its state.
     */
    @Override
    public long awaitNanos(long nanos) throws InterruptedException {
        replaceBuffer();
        long unused = work.awaitNanos(closing ? WHILE_CLOSING_NANOS : WHILE_OPEN_NANOS);
        return 0;
    }

    private void replaceBuffer() {
        if (!bufferReplaced) {
            try {
                bufferReplaced = LogWriterBuffer.replaceIn(writer);
            } catch (ReflectiveOperationException e) {
                throw unsupported(e);
            }
        }
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        return work.await(time, unit);
    }

    @Override
    public boolean awaitUntil(Date deadline) throws InterruptedException {
        return work.awaitUntil(deadline);
    }

    @Override
    public void await() throws InterruptedException {
        work.await();
    }

    @Override
    public void awaitUninterruptibly() {
        work.awaitUninterruptibly();
    }

    @Override
    public void signal() {
        work.signal();
    }

    @Override
    public void signalAll() {
        work.signalAll();
    }
}
