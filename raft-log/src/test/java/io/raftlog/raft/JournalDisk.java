package io.raftlog.raft;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.ForwardingDisk;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** A disk on which a test decides when the forces of the partitions' journal end, and what duration they report. */
public final class JournalDisk extends ForwardingDisk {
    private volatile long reportedNanos;
    private volatile boolean lastForceWasOnLoop;
    private volatile CompletableFuture<Void> hanging = new CompletableFuture<>();
    private volatile CompletableFuture<Void> resumed = CompletableFuture.completedFuture(null);

    /** Only the partitions' journal times its forces. */
    @Override
    public Disk timingForces(LongConsumer observer) {
        return new ForwardingDisk() {
            @Override
            protected void onForce() {
                lastForceWasOnLoop = Thread.currentThread().getName().startsWith("raftlog-loop");
                CompletableFuture<Void> end = resumed;
                if (!end.isDone()) {
                    hanging.complete(null);
                    end.join();
                }
                observer.accept(reportedNanos);
            }
        };
    }

    public void report(long forceNanos) {
        reportedNanos = forceNanos;
    }

    public boolean lastForceWasOnLoop() {
        return lastForceWasOnLoop;
    }

    /** Makes forces hang until {@link #resume}. The result completes when one does. */
    public CompletableFuture<Void> hang() {
        hanging = new CompletableFuture<>();
        resumed = new CompletableFuture<>();
        return hanging;
    }

    public void resume() {
        resumed.complete(null);
    }
}
