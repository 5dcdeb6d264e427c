package io.raftlog.raft.workaround;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;

/**
 * Makes a follower handle appends on a pool that the whole node shares, instead of on Ratis' per-group executor.
 *
 * <p>Defect: the pool of an idle group lets its thread exit. The thread that reads the connection then has to start a
 * new thread, while the calls of all groups wait.
 * Ratis 3.3.1 · Upstream: none found · Test: {@code QuietThreadsTest}
 *
 * <p>Thread-safe.
 */
public final class SharedThreads extends AbstractExecutorService {
    private final Executor threads;
    private volatile boolean shutdown;

    private SharedThreads(Executor threads) {
        this.threads = threads;
    }

    /** Replaces the executor of a replica (a Ratis division) that is being opened. */
    public static void replaceIn(RaftServer.Division division, Executor threads) {
        ((RaftServerImpl) division).serverExecutor = new SharedThreads(threads);
    }

    @Override
    public void execute(Runnable task) {
        threads.execute(task);
    }

    /** Only marks this executor as shut down: the threads are shared and keep running. */
    @Override
    public void shutdown() {
        shutdown = true;
    }

    @Override
    public List<Runnable> shutdownNow() {
        shutdown = true;
        return List.of();
    }

    @Override
    public boolean isShutdown() {
        return shutdown;
    }

    @Override
    public boolean isTerminated() {
        return shutdown;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return shutdown;
    }
}
