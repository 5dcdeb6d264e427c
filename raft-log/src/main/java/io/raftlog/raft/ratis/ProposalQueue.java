package io.raftlog.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.budget.SlotPool;
import io.raftlog.common.Futures;
import io.raftlog.raft.ProposalRejectedException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * A bounded queue of proposals. One thread starts them in order, with a limit on the number in flight. A proposal is
 * rejected without being started if the queue is full, or if it has waited for three quarters of its timeout.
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

    /** Runs a task after a delay, unless the returned future is cancelled. */
    interface Timer {
        Future<?> schedule(Runnable task, long delay, TimeUnit unit);
    }

    private final Limits limits;
    private final Executor thread;
    private final Timer timer;

    @GuardedBy("this")
    private final Map<Id, Queued> pending = new HashMap<>();

    @GuardedBy("this")
    private final Set<Queued> waiting = new LinkedHashSet<>();

    @GuardedBy("this")
    private long pendingBytes;

    @GuardedBy("this")
    private long expired;

    @GuardedBy("this")
    private long refused;

    @GuardedBy("this")
    private boolean closed;

    /** @param thread starts the proposals, one at a time. Like the timer, it is not used after {@link #close} */
    ProposalQueue(Limits limits, Executor thread, Timer timer) {
        this.limits = limits;
        this.thread = thread;
        this.timer = timer;
    }

    /**
     * Queues a proposal. If a proposal with this id is already pending, returns its result instead. Never blocks. The
     * future fails with {@link ProposalRejectedException} if the proposal was not started, and with
     * {@link TimeoutException} if it was started and is not complete within the timeout.
     *
     * @param proposal starts the proposal; may block. When the timeout expires, the queue fails the supplier's future
     */
    synchronized CompletableFuture<T> add(Id id, int bytes, Duration timeout, Supplier<CompletableFuture<T>> proposal) {
        Queued first = pending.get(id);
        if (first != null) {
            return first.result;
        }
        if (closed) {
            return CompletableFuture.failedFuture(closedException());
        }
        if (pending.size() >= limits.pending() || pendingBytes + bytes > limits.pendingBytes()) {
            refused++;
            return CompletableFuture.failedFuture(new ProposalRejectedException(
                    "overloaded: " + pending.size() + " proposals of " + pendingBytes + " bytes are pending"));
        }
        if (timeout.toNanos() <= 0) {
            return CompletableFuture.failedFuture(timedOutInQueue());
        }
        var queued = new Queued(id, bytes, proposal);
        pending.put(id, queued);
        waiting.add(queued);
        pendingBytes += bytes;
        // A proposal that is started in the last quarter of its timeout would probably time out with an unknown
        // outcome, so it is rejected instead.
        long lastQuarter = timeout.toNanos() / 4;
        queued.schedule(() -> queued.rejectIfWaiting(lastQuarter), timeout.toNanos() - lastQuarter);
        thread.execute(this::startNext);
        return queued.result;
    }

    /**
     * Returns the queue's usage for the metrics. A pending proposal counts as a used slot. A proposal that timed out
     * before it started counts as an eviction.
     */
    synchronized SlotPool.Usage usage() {
        return new SlotPool.Usage(limits.pending(), pending.size(), expired, refused);
    }

    synchronized long pendingBytes() {
        return pendingBytes;
    }

    private void startNext() {
        Queued next;
        synchronized (this) {
            if (closed || waiting.isEmpty() || pending.size() - waiting.size() >= limits.inFlight()) {
                return;
            }
            next = waiting.iterator().next();
            waiting.remove(next);
        }
        next.start();
    }

    private final class Queued {
        private final Id id;
        private final int bytes;
        private final Supplier<CompletableFuture<T>> proposal;
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final CompletableFuture<Void> timedOut = new CompletableFuture<>();
        /** The scheduled timeout of this proposal. */
        @GuardedBy("ProposalQueue.this")
        private Future<?> alarm = CompletableFuture.completedFuture(null);

        Queued(Id id, int bytes, Supplier<CompletableFuture<T>> proposal) {
            this.id = id;
            this.bytes = bytes;
            this.proposal = proposal;
        }

        void schedule(Runnable task, long delayNanos) {
            synchronized (ProposalQueue.this) {
                alarm = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
            }
        }

        void rejectIfWaiting(long remainingNanos) {
            synchronized (ProposalQueue.this) {
                if (closed || pending.get(id) != this) {
                    return;
                }
                if (!waiting.remove(this)) {
                    schedule(() -> timedOut.complete(null), remainingNanos);
                    return;
                }
                remove();
                expired++;
            }
            result.completeExceptionally(timedOutInQueue());
        }

        void start() {
            CompletableFuture<T> started = propose();
            timedOut.thenRun(() -> started.completeExceptionally(new TimeoutException()));
            started.whenComplete((value, failure) -> {
                remove();
                if (failure == null) {
                    result.complete(value);
                } else {
                    result.completeExceptionally(Futures.cause(failure));
                }
            });
        }

        private CompletableFuture<T> propose() {
            try {
                // Do not start the proposal if the caller has already cancelled the result.
                return result.isDone() ? result : proposal.get();
            } catch (RuntimeException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        private void remove() {
            synchronized (ProposalQueue.this) {
                pending.remove(id);
                pendingBytes -= bytes;
                alarm.cancel(false);
                if (!closed && !waiting.isEmpty()) {
                    thread.execute(ProposalQueue.this::startNext);
                }
            }
        }
    }

    /** Fails all pending proposals, whose outcome is then unknown. */
    @Override
    public void close() {
        List<Queued> abandoned;
        synchronized (this) {
            closed = true;
            abandoned = List.copyOf(pending.values());
        }
        abandoned.forEach(queued -> queued.result.completeExceptionally(closedException()));
    }

    private static ProposalRejectedException timedOutInQueue() {
        return new ProposalRejectedException("overloaded: the proposal timed out in the queue");
    }

    private static IOException closedException() {
        return new IOException("the Raft host is closed");
    }
}
