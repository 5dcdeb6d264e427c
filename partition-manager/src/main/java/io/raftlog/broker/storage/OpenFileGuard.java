package io.raftlog.broker.storage;

import java.io.IOException;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses to open a replica if the process is about to run out of file descriptors. Counting the open files takes
 * longer with each replica, so a recent count is reused while it leaves room.
 *
 * <p>Thread-safe.
 */
public final class OpenFileGuard {
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    private final Supplier<OpenFileLimit> counter;
    private final LongSupplier nanoTime;

    /** The last count, plus the files of the replicas that were admitted since. */
    private @Nullable OpenFileLimit estimate;

    private long countedNanos;

    public OpenFileGuard(Supplier<OpenFileLimit> counter, LongSupplier nanoTime) {
        this.counter = counter;
        this.nanoTime = nanoTime;
    }

    /** Throws if opening one more replica could leave the open replicas without free descriptors. */
    public synchronized void admitReplica() throws IOException {
        long nowNanos = nanoTime.getAsLong();
        OpenFileLimit files = estimate;
        if (files == null || !files.hasRoomForReplica() || nowNanos - countedNanos >= MAX_AGE.toNanos()) {
            estimate = null;
            files = counter.get();
            countedNanos = nowNanos;
        }
        files.requireRoomForReplica();
        estimate = files.plusReplica();
    }
}
