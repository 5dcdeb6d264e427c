package io.raftlog.raft.ratis;

import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.raft.ProposalRejectedException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue of proposals. One thread starts them in order, while fewer than a limit are in flight. A proposal
 * that finds the queue full, or that waits for most of its timeout, is rejected without being started.
 *
 * <p>Thread-safe.
 *
 * @param <T> the result of a proposal
 */
final class ProposalQueue<T> implements AutoCloseable {
    /** Identifies a proposal. A retry has the id of its first attempt. */
    record Id(int nodeId, long number) {}

    /**
     * @param inFlight the most proposals that are started and not complete
     * @param pending the most proposals that are waiting or in flight
     * @param pendingBytes the most bytes that the pending proposals may have
     */
    record Limits(int inFlight, int pending, long pendingBytes) {}

    private final Limits limits;
    private final Semaphore permits;
    private final ExecutorService thread;

    // These fields are guarded by this.
    private final Map<Id, CompletableFuture<T>> pending = new HashMap<>();
    private long pendingBytes;
    private boolean closed;

    ProposalQueue(String threadName, Limits limits) {
        this.limits = limits;
        this.permits = new Semaphore(limits.inFlight());
        this.thread = Executors.newSingleThreadExecutor(DaemonThreads.named(threadName));
    }

    /**
     * Queues a proposal, unless one with this id is pending, whose result is then returned. Never blocks. The future
     * fails with {@link ProposalRejectedException} if the proposal was not started, and with {@link
     * java.util.concurrent.TimeoutException} if it was started and is not complete within the timeout.
     *
     * @param proposal starts the proposal; may block. Its future is completed at the timeout
     */
    synchronized CompletableFuture<T> add(Id id, int bytes, Duration timeout, Supplier<CompletableFuture<T>> proposal) {
        CompletableFuture<T> first = pending.get(id);
        if (first != null) {
            return first;
        }
        if (closed) {
            return CompletableFuture.failedFuture(closedException());
        }
        if (pending.size() >= limits.pending() || pendingBytes + bytes > limits.pendingBytes()) {
            return CompletableFuture.failedFuture(new ProposalRejectedException(
                    "overloaded: " + pending.size() + " proposals of " + pendingBytes + " bytes are pending"));
        }
        var queued = new Queued(id, bytes, timeout, proposal);
        pending.put(id, queued.result);
        pendingBytes += bytes;
        thread.execute(queued::start);
        return queued.result;
    }

    private final class Queued {
        private final Id id;
        private final int bytes;
        private final Supplier<CompletableFuture<T>> proposal;
        private final long deadlineNanos;

        /** A proposal that started later would probably time out, and then its outcome would be unknown. */
        private final long startByNanos;

        private final CompletableFuture<T> result = new CompletableFuture<>();

        Queued(Id id, int bytes, Duration timeout, Supplier<CompletableFuture<T>> proposal) {
            this.id = id;
            this.bytes = bytes;
            this.proposal = proposal;
            this.deadlineNanos = System.nanoTime() + timeout.toNanos();
            this.startByNanos = deadlineNanos - timeout.toNanos() / 4;
        }

        void start() {
            if (!acquirePermit()) {
                complete(null, new ProposalRejectedException("overloaded: the proposal timed out in the queue"));
                return;
            }
            CompletableFuture<T> started;
            try {
                started = proposal.get();
            } catch (RuntimeException e) {
                started = CompletableFuture.failedFuture(e);
            }
            started.orTimeout(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
                    .whenComplete((value, failure) -> {
                        permits.release();
                        complete(value, failure);
                    });
        }

        private boolean acquirePermit() {
            long waitNanos = startByNanos - System.nanoTime();
            try {
                return waitNanos > 0 && !result.isDone() && permits.tryAcquire(waitNanos, TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }

        private void complete(@Nullable T value, @Nullable Throwable failure) {
            synchronized (ProposalQueue.this) {
                pending.remove(id);
                pendingBytes -= bytes;
            }
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(Futures.cause(failure));
            }
        }
    }

    /** Fails all pending proposals, whose outcome is then unknown. */
    @Override
    public void close() {
        List<CompletableFuture<T>> abandoned;
        synchronized (this) {
            closed = true;
            abandoned = List.copyOf(pending.values());
        }
        abandoned.forEach(result -> result.completeExceptionally(closedException()));
        // The thread is not interrupted, because it may be inside Ratis.
        thread.shutdown();
    }

    private static IllegalStateException closedException() {
        return new IllegalStateException("the Raft host is closed");
    }
}
