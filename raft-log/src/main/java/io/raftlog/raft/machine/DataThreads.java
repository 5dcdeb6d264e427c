package io.raftlog.raft.machine;

import io.raftlog.common.DaemonThreads;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads that read and force the data of entries, for all groups of a node. */
public final class DataThreads {
    private static final int READ_THREADS = 2;
    /** The number of threads that force entry data to disk. More threads would only contend for the same disk. */
    private static final int FORCE_THREADS = 16;

    private DataThreads() {}

    /** Creates the pool that reads for lagging followers. It is small, so that these reads do not saturate the disk. */
    public static ExecutorService reading() {
        return Executors.newFixedThreadPool(READ_THREADS, DaemonThreads.named("follower-reads"));
    }

    /** Creates the pool that forces entry data. If all its threads are busy, the caller forces its data itself. */
    public static ExecutorService forcing() {
        var threads = new ThreadPoolExecutor(
                FORCE_THREADS,
                FORCE_THREADS,
                0,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                DaemonThreads.named("entry-data"),
                // Unlike CallerRunsPolicy, this handler runs the task even after shutdown, because the journal waits
                // for the result.
                (flush, busy) -> flush.run());
        // Start the threads in advance. Started on demand, they could be needed while a hundred groups elect their
        // leaders, when starting a thread is slow.
        threads.prestartAllCoreThreads();
        return threads;
    }
}
