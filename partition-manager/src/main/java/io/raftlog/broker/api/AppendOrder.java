package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Preserves the order of a connection's batches when one of them fails with a retriable error, for example during an
 * election. The producer may already have sent later batches, which must not overtake the retry. The partition is
 * therefore fenced for this connection: later batches fail too, even if the cause is gone.
 *
 * <p>Without sequence numbers, a retry is indistinguishable from a new batch. However, producers back off before they
 * retry. The fence is therefore lifted once the errors have been sent and no batch for the partition has arrived for 50
 * ms.
 *
 * <p>Thread-safe. Time advances only by {@link #tick}, so that a pause of this process is not mistaken for a backoff.
 */
public final class AppendOrder {
    public static final Duration TICK = Duration.ofMillis(10);

    /**
     * The number of idle ticks after which a fence is lifted: half the default {@code retry.backoff.ms} of Kafka's
     * clients.
     */
    private static final int QUIET_TICKS = 5;

    /**
     * The longest time that a fence lasts after the first error response, in ticks (five seconds). Without this limit,
     * a producer that never backs off would stay fenced forever.
     */
    private static final int MAX_TICKS = 500;

    private static final class Fence {
        final Refusal refusal;
        boolean sent;
        int quietTicks;
        int ticks;

        Fence(Refusal refusal) {
            this.refusal = refusal;
        }
    }

    private final Map<PartitionId, Fence> fences = new HashMap<>();
    /** The number of in-flight batches per partition. Partitions with none have no entry. */
    private final Map<PartitionId, Integer> inFlight = new HashMap<>();

    /**
     * Counts batches as in flight, which keeps the partition's fence in place until they complete. Otherwise the fence
     * could be lifted while a batch waits for validation, and that batch could then overtake the retry in
     * {@link #append}.
     */
    <T> List<CompletableFuture<T>> track(PartitionId partition, List<CompletableFuture<T>> results) {
        for (CompletableFuture<T> batch : results) {
            count(partition, 1);
            batch.whenComplete((result, failure) -> count(partition, -1));
        }
        return results;
    }

    private synchronized void count(PartitionId partition, int change) {
        inFlight.merge(partition, change, (before, more) -> before + more == 0 ? null : before + more);
    }

    /**
     * Runs {@code append} unless the partition is fenced, and fences it if a batch fails.
     *
     * @return a future for each of the {@code batches}; a future fails only after the fence is in place
     */
    <T> List<CompletableFuture<T>> append(
            PartitionId partition, int batches, Supplier<List<CompletableFuture<T>>> append) {
        List<CompletableFuture<T>> results = fence(partition)
                .map(fence -> Collections.nCopies(batches, new RequestException(fence.refusal).<T>toFuture()))
                .orElseGet(append);
        return results.stream()
                .map(result -> result.whenComplete((done, failure) -> {
                    if (failure != null) {
                        RequestException.find(failure).ifPresent(refused -> addFence(partition, refused.refusal()));
                    }
                }))
                .toList();
    }

    private synchronized Optional<Fence> fence(PartitionId partition) {
        return Optional.ofNullable(fences.get(partition));
    }

    private synchronized void addFence(PartitionId partition, Refusal refusal) {
        // A sequence error needs no fence, because the later batches fail the sequence check too.
        if (refusal.code().retriable() && refusal.code() != ErrorCode.OUT_OF_ORDER_SEQUENCE) {
            Fence fence = fences.computeIfAbsent(partition, none -> new Fence(refusalAfter(refusal)));
            fence.sent = false;
            fence.quietTicks = 0;
        }
    }

    /**
     * Returns the error for batches that are refused because an earlier batch of the connection failed. The error must
     * not imply an unknown outcome, because these batches were definitely not appended.
     */
    private static Refusal refusalAfter(Refusal earlier) {
        return new Refusal(
                earlier.code() == ErrorCode.LEADERSHIP_LOST ? ErrorCode.NOT_LEADER : earlier.code(),
                "an earlier batch of this connection was refused: " + earlier.message(),
                earlier.hint());
    }

    /** Records that an error for this partition was written to the connection. */
    public synchronized void refusalSent(PartitionId partition) {
        Fence fence = fences.get(partition);
        if (fence != null) {
            fence.sent = true;
        }
    }

    /**
     * Counts one tick, and lifts the expired fences, so that their partitions accept this connection's batches again.
     * Must be called every {@link #TICK} while there are fences.
     *
     * @param quiet whether the client is really idle: reading from the connection is not paused, and no request is
     *     arriving
     */
    public synchronized void tick(boolean quiet) {
        fences.forEach((partition, fence) -> {
            if (fence.ticks > 0 || fence.sent) {
                fence.ticks++;
            }
            if (quiet && fence.sent && !inFlight.containsKey(partition)) {
                fence.quietTicks++;
            }
        });
        fences.values().removeIf(fence -> fence.quietTicks >= QUIET_TICKS || fence.ticks >= MAX_TICKS);
    }

    public synchronized boolean hasFences() {
        return !fences.isEmpty();
    }

    /** Lifts all fences. Call it only when the producer has no batch in flight. */
    public synchronized void liftFences() {
        fences.clear();
    }
}
