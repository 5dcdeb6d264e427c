package io.raftlog.raft.machine;

import io.raftlog.common.DaemonThreads;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.journal.Journal;
import io.raftlog.raft.journal.JournaledRaftLog;
import io.raftlog.raft.journal.ReplicaLog;
import io.raftlog.raft.workaround.LogOwner;
import io.raftlog.raft.workaround.RatisFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;

/**
 * The two journals of a node, and their threads. All partitions share one. The metadata group has its own, so that its
 * commits never wait behind records, and so that a node whose other journal is damaged can still report that.
 *
 * <p>An event loop writes and forces a small batch of the partitions' journal itself, while the disk is fast.
 *
 * <p>Thread-safe.
 */
public final class Journals implements AutoCloseable {
    /**
     * The size of a file of the partitions' journal, in {@link RaftLogPolicy#checkpointBytes}. It is large, because each
     * change of files costs three fsyncs for each busy partition.
     */
    private static final long PARTITIONS_FILE_FACTOR = 256;

    private static final long METADATA_FILE_FACTOR = 8;
    /** A file takes at most this fraction of the disk, because deleting records does not shrink it. */
    private static final long MAX_DISK_FRACTION = 64;

    /** The threads that force entry data. More would only contend for the same disk. */
    private static final int FORCE_THREADS = 16;

    private static final int SAVE_THREADS = 4;

    /** A record stays in the journal for at most twice this time. Each expiry saves the logs that were written since the last one. */
    private static final long EXPIRY_INTERVAL_MINUTES = 30;

    /** A larger batch is written by the journal's thread. */
    private static final long MAX_BYTES_ON_LOOP = 256 << 10;

    /** The disk counts as slow once this many forces in a row have taken longer than {@link #FAST_FORCE_NANOS}. One alone may have waited for a CPU. */
    private static final int SLOW_FORCES = 16;

    private static final long FAST_FORCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Disk disk;
    private final EventLoops loops;
    private final ExecutorService partitionsWriter = Executors.newSingleThreadExecutor(DaemonThreads.named("journal"));
    private final ExecutorService metadataWriter =
            Executors.newSingleThreadExecutor(DaemonThreads.named("journal-metadata"));
    private final ThreadPoolExecutor forces = new ThreadPoolExecutor(
            FORCE_THREADS,
            FORCE_THREADS,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.named("entry-data"));
    private final ExecutorService saves =
            Executors.newFixedThreadPool(SAVE_THREADS, DaemonThreads.named("journal-saves"));
    private final Journal partitions;
    private final Journal metadata;
    private final Future<?> expiry;
    /** The forces since the last fast one, up to {@link #SLOW_FORCES}. Written by one writer at a time. */
    private volatile int slowForces = SLOW_FORCES;

    private volatile LongConsumer onForce = nanos -> {};

    /** @param directory an existing, empty directory for the journals' files */
    public Journals(Disk disk, Path directory, RaftLogPolicy policy, FailStop failStop, EventLoops loops) {
        this.disk = disk;
        this.loops = loops;
        // On demand, a thread could be needed while a hundred groups elect their leaders, when starting one is slow.
        forces.prestartAllCoreThreads();
        long maxBytes = Math.max(policy.checkpointBytes(), directory.toFile().getTotalSpace() / MAX_DISK_FRACTION);
        this.partitions = new Journal(
                disk.timingForces(this::forced),
                directory.resolve("partitions"),
                Math.min(maxBytes, PARTITIONS_FILE_FACTOR * policy.checkpointBytes()),
                new Journal.Threads(this::writeBatch, forces, saves),
                failStop);
        this.metadata = new Journal(
                disk,
                directory.resolve("metadata"),
                Math.min(maxBytes, METADATA_FILE_FACTOR * policy.checkpointBytes()),
                new Journal.Threads(metadataWriter, forces, saves),
                failStop);
        ScheduledExecutorService timer = loops.peers();
        this.expiry = timer.scheduleWithFixedDelay(
                partitions::expire, EXPIRY_INTERVAL_MINUTES, EXPIRY_INTERVAL_MINUTES, TimeUnit.MINUTES);
    }

    private void forced(long nanos) {
        slowForces = nanos <= FAST_FORCE_NANOS ? 0 : Math.min(SLOW_FORCES, slowForces + 1);
        onForce.accept(nanos);
    }

    private void writeBatch(Runnable batch) {
        if (isShort()) {
            loops.afterIteration(batch, this::isShort, partitionsWriter);
        } else {
            partitionsWriter.execute(batch);
        }
    }

    private boolean isShort() {
        return slowForces < SLOW_FORCES && partitions.queuedBytes() <= MAX_BYTES_ON_LOOP;
    }

    /** @param observer receives the duration of each force of the partitions' journal, in nanoseconds */
    public void onForce(LongConsumer observer) {
        onForce = observer;
    }

    /** See {@link RatisStateMachine.LogOpener}. */
    public ReplicaLog open(RatisStateMachine machine, RaftStorage storage) throws IOException {
        boolean isPartition = machine instanceof RatisLogBackedStateMachine;
        Journal journal = isPartition ? partitions : metadata;
        Path directory = storage.getStorageDir().getRoot().toPath();
        ReplicaLog log = ReplicaLog.open(disk, directory, journal, machine);
        RaftServer.Division division = machine.group().division();
        RatisFiles.detach(division, directory);
        LogOwner.replaceLog(
                division,
                machine.group()::execute,
                owner -> new JournaledRaftLog(
                        division.getMemberId(),
                        division.getRaftServer().getProperties(),
                        () -> snapshotIndex(machine.getLatestSnapshot()),
                        log,
                        machine,
                        owner));
        machine.group().assignTo(isPartition ? loops.nextForReplica() : loops.metadata(), machine);
        return log;
    }

    private static long snapshotIndex(@Nullable SnapshotInfo checkpoint) {
        return checkpoint == null ? RaftLog.INVALID_LOG_INDEX : checkpoint.getIndex();
    }

    @Override
    public void close() throws IOException {
        expiry.cancel(false);
        try (partitions;
                metadata) {
            // Closing the journals comes first, so that nothing more is submitted to the threads.
        } finally {
            List.of(partitionsWriter, metadataWriter, forces, saves).forEach(ExecutorService::shutdown);
        }
    }
}
