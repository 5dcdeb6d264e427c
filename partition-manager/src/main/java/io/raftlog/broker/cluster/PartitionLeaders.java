package io.raftlog.broker.cluster;

import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.cluster.liveness.ReportedLeaders;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Determines which node leads a partition, and lets requests wait for a leader. All metadata responses and redirects
 * use this class, so that they agree.
 *
 * <p>Thread-safe.
 */
public final class PartitionLeaders {
    /** Waiting for a leader is done by polling, because neither heartbeats nor the failure detector raise events. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /**
     * A long wait polls less and less often: the interval is the time waited so far, divided by this number. Otherwise,
     * polling for many new topics would take the CPU time that is needed to open their replicas.
     */
    private static final int POLLS_PER_AGE = 50;

    private final int nodeId;
    private final LocalPartitions partitions;
    private final ReportedLeaders reported;
    private final IntPredicate suspected;
    private final RequestTimer timer;
    private final Executor executor;
    private final LongSupplier nanoTime;

    /** @param executor runs the repeated checks of {@code await} */
    public PartitionLeaders(
            int nodeId,
            LocalPartitions partitions,
            ReportedLeaders reported,
            IntPredicate suspected,
            RequestTimer timer,
            Executor executor,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.partitions = partitions;
        this.reported = reported;
        this.suspected = suspected;
        this.timer = timer;
        this.executor = executor;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns the leader that clients should use. The local replica and the peer heartbeats may each report a leader;
     * the one with the higher epoch wins.
     *
     * @return empty during an election, if the leader is suspected, or if this node leads but is not writable yet
     */
    public Optional<LeaderAndEpoch> find(PartitionId id) {
        Optional<PartitionReplica.Status> local = partitions.find(id).flatMap(LocalPartition::status);
        int localEpoch = local.map(PartitionReplica.Status::leaderEpoch).orElse(0);
        boolean writable = local.filter(PartitionReplica.Status::writable).isPresent();
        Optional<LeaderAndEpoch> known = local.filter(status -> status.leaderId() != 0)
                .map(status -> new LeaderAndEpoch(status.leaderId(), localEpoch));
        return reported.find(id)
                .filter(leader -> known.isPresent() ? leader.epoch() > localEpoch : leader.epoch() >= localEpoch)
                .or(() -> known)
                .filter(leader -> leader.nodeId() == nodeId ? writable : !suspected.test(leader.nodeId()));
    }

    /** Whether a replica's node is alive, and its leader does not count it as out of sync. */
    public boolean isInSync(PartitionId id, int replica) {
        return !suspected.test(replica)
                && partitions
                        .find(id)
                        .filter(local -> local.leadingEpoch() != 0)
                        .map(led -> replica == nodeId || led.inSyncFollowers().contains(replica))
                        .orElseGet(() -> !reported.isOutOfSync(id, replica));
    }

    /**
     * Polls a condition about partition leaders until it holds. The first check runs on the calling thread.
     *
     * @return true once the condition holds, false after the timeout; cancelling it ends the polling
     */
    public CompletableFuture<Boolean> await(Supplier<CompletableFuture<Boolean>> condition, Duration timeout) {
        return new Wait(condition, CompletableFuture::new, timeout).start();
    }

    /**
     * Like {@link #await(Supplier, Duration)}, but also checks the condition whenever the local replica sees a leader
     * change.
     */
    public CompletableFuture<Boolean> await(LocalPartition partition, BooleanSupplier condition, Duration timeout) {
        return new Wait(
                        () -> CompletableFuture.completedFuture(condition.getAsBoolean()),
                        partition::leadershipChange,
                        timeout)
                .start();
    }

    private final class Wait {
        private final Supplier<CompletableFuture<Boolean>> condition;
        private final Supplier<CompletableFuture<Void>> nextEvent;
        private final long startNanos = nanoTime.getAsLong();
        private final long deadlineNanos;
        private final CompletableFuture<Boolean> result = new CompletableFuture<>();

        Wait(
                Supplier<CompletableFuture<Boolean>> condition,
                Supplier<CompletableFuture<Void>> nextEvent,
                Duration timeout) {
            this.condition = condition;
            this.nextEvent = nextEvent;
            this.deadlineNanos = startNanos + timeout.toNanos();
        }

        CompletableFuture<Boolean> start() {
            proceed(condition.get());
            return result;
        }

        private void proceed(CompletableFuture<Boolean> check) {
            check.thenAccept(met -> {
                        if (met || result.isCancelled() || deadlineNanos - nanoTime.getAsLong() <= 0) {
                            result.complete(met);
                        } else {
                            proceed(pause().thenCompose(over -> condition.get()));
                        }
                    })
                    .exceptionally(failure -> {
                        result.completeExceptionally(failure);
                        return null;
                    });
        }

        private CompletableFuture<Void> pause() {
            CompletableFuture<Void> event = nextEvent.get();
            long delayNanos = Math.max(POLL_INTERVAL.toNanos(), (nanoTime.getAsLong() - startNanos) / POLLS_PER_AGE);
            RequestTimer.Alarm alarm = timer.after(Duration.ofNanos(delayNanos), () -> event.cancel(false));
            return event.handleAsync(
                    (done, cancelled) -> {
                        alarm.cancel();
                        return null;
                    },
                    executor);
        }
    }
}
