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
 * Keeps the batches of one connection in order when one of them is refused for a passing reason, such as an election or a
 * full disk. Its producer will send it again, but has sent later ones already. So the partition is fenced for this
 * connection: these are refused, too, even if the reason has passed.
 *
 * <p>Without sequence numbers a retry looks like any other batch. But producers back off before they retry, so a fence is
 * lifted once the refusals are sent and no batch for the partition has followed for 50 ms (decision 056).
 *
 * <p>Thread-safe. Time passes by {@link #tick}, so that a pause of this process is not taken for one of the producer.
 */
public final class AppendOrder {
    public static final Duration TICK = Duration.ofMillis(10);

    /** Half of the default {@code retry.backoff.ms} of Kafka's clients. */
    private static final int QUIET_TICKS = 5;

    /** Five seconds from the first refusal that was sent. A producer that never backs off must not be refused for ever. */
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
    /** The number of unanswered batches of each partition that has any. */
    private final Map<PartitionId, Integer> unanswered = new HashMap<>();

    /**
     * Keeps a fence in place until these batches are answered. They may reach {@link #append} long after they were read,
     * because they wait to be validated.
     */
    <T> List<CompletableFuture<T>> track(PartitionId partition, List<CompletableFuture<T>> answers) {
        for (CompletableFuture<T> answer : answers) {
            count(partition, 1);
            answer.whenComplete((result, failure) -> count(partition, -1));
        }
        return answers;
    }

    private synchronized void count(PartitionId partition, int change) {
        unanswered.merge(partition, change, (before, more) -> before + more == 0 ? null : before + more);
    }

    /**
     * Runs {@code append} unless the partition is fenced, and fences it if that refuses a batch.
     *
     * @return an answer for each of the {@code batches}; the fence is in place when it completes
     */
    <T> List<CompletableFuture<T>> append(
            PartitionId partition, int batches, Supplier<List<CompletableFuture<T>>> append) {
        List<CompletableFuture<T>> results = fence(partition)
                .map(fence -> Collections.nCopies(batches, new RequestException(fence.refusal).<T>toFuture()))
                .orElseGet(append);
        return results.stream()
                .map(result -> result.whenComplete((done, failure) -> {
                    if (failure != null) {
                        RequestException.find(failure).ifPresent(refused -> refused(partition, refused.refusal()));
                    }
                }))
                .toList();
    }

    private synchronized Optional<Fence> fence(PartitionId partition) {
        return Optional.ofNullable(fences.get(partition));
    }

    private synchronized void refused(PartitionId partition, Refusal refusal) {
        // A batch that is out of sequence is followed by others that are, too.
        if (refusal.code().retriable() && refusal.code() != ErrorCode.OUT_OF_ORDER_SEQUENCE) {
            Fence fence = fences.computeIfAbsent(partition, none -> new Fence(behind(refusal)));
            fence.sent = false;
            fence.quietTicks = 0;
        }
    }

    /** The outcome of the earlier batch may be unknown; that of the later ones is not. */
    private static Refusal behind(Refusal earlier) {
        return new Refusal(
                earlier.code() == ErrorCode.LEADERSHIP_LOST ? ErrorCode.NOT_LEADER : earlier.code(),
                "an earlier batch of this connection was refused: " + earlier.message(),
                earlier.hint());
    }

    /** A refusal for this partition was written to the connection. */
    public synchronized void refusalSent(PartitionId partition) {
        Fence fence = fences.get(partition);
        if (fence != null) {
            fence.sent = true;
        }
    }

    /**
     * To be called every {@link #TICK} while there are fences.
     *
     * @param quiet whether the connection is being read and no request is arriving
     */
    public synchronized void tick(boolean quiet) {
        fences.forEach((partition, fence) -> {
            if (fence.ticks > 0 || fence.sent) {
                fence.ticks++;
            }
            if (quiet && fence.sent && !unanswered.containsKey(partition)) {
                fence.quietTicks++;
            }
        });
        fences.values().removeIf(fence -> fence.quietTicks >= QUIET_TICKS || fence.ticks >= MAX_TICKS);
    }

    public synchronized boolean hasFences() {
        return !fences.isEmpty();
    }

    /** The producer is known to have no batch on its way. */
    public synchronized void liftFences() {
        fences.clear();
    }
}
