package io.raftlog.raft.machine;

import io.raftlog.common.DaemonThreads;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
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

    /** Creates the pool that forces entry data. Each group has at most one task in it. */
    public static ExecutorService forcing() {
        var threads = new ThreadPoolExecutor(
                FORCE_THREADS,
                FORCE_THREADS,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.named("entry-data"));
        // Start the threads in advance. Started on demand, they could be needed while a hundred groups elect their
        // leaders, when starting a thread is slow.
        threads.prestartAllCoreThreads();
        return threads;
    }
}
