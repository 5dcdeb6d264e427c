package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.metadata.RegisteredTopic;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Waits until clients can be told a leader for each partition of a topic. All who wait for a topic share one search.
 *
 * <p>A leader counts only if its node still answers. A client may see sooner than this node that a process has ended, and
 * then asks for the new leader. A Java client that is told the old one again pauses before its next question, for up to a
 * second.
 *
 * <p>Thread-safe.
 */
final class LeaderSearch {
    private static final Duration LOOK_AGAIN = Duration.ofMillis(20);

    private static final Duration LOOK_AT_LEISURE = Duration.ofSeconds(10);

    private final KafkaBackend backend;
    /**
     * By topic. One that ended in vain stays until there are leaders, so that nobody waits for them again: a client gets its
     * answers in the order of its requests, and those about other partitions would wait, too.
     */
    private final Map<UUID, CompletableFuture<Void>> searches = new ConcurrentHashMap<>();

    LeaderSearch(KafkaBackend backend) {
        this.backend = backend;
    }

    /**
     * Completes when there are leaders for all of these topics, or when there is no more patience.
     *
     * @param patience for a search that begins with this call
     */
    CompletableFuture<Void> led(Collection<RegisteredTopic> topics, Duration patience) {
        CompletableFuture<Void> all = CompletableFuture.allOf(
                topics.stream().map(topic -> led(topic, patience)).toArray(CompletableFuture[]::new));
        return all.isDone() ? all : all.thenRunAsync(() -> {}, backend.executor());
    }

    private CompletableFuture<Void> led(RegisteredTopic topic, Duration patience) {
        return isLed(topic).thenCompose(led -> led ? CompletableFuture.completedFuture(null) : search(topic, patience));
    }

    private CompletableFuture<Void> search(RegisteredTopic topic, Duration patience) {
        CompletableFuture<Void> search = new CompletableFuture<>();
        CompletableFuture<Void> earlier = searches.putIfAbsent(topic.id(), search);
        if (earlier != null) {
            return earlier;
        }
        isLedWithin(topic, patience).whenComplete((led, failure) -> {
            if (failure == null && led) {
                searches.remove(topic.id());
            } else {
                forgetOnceLed(topic);
            }
            search.complete(null);
        });
        return search;
    }

    private void forgetOnceLed(RegisteredTopic topic) {
        CompletableFuture<Void> pause = new CompletableFuture<>();
        backend.timer().after(LOOK_AT_LEISURE, () -> pause.complete(null));
        pause.thenCompose(over -> isLed(topic)).whenComplete((led, failure) -> {
            boolean deleted = backend.metadata().image().topic(topic.id()).isEmpty();
            if (failure != null || led || deleted) {
                searches.remove(topic.id());
            } else {
                forgetOnceLed(topic);
            }
        });
    }

    private CompletableFuture<Boolean> isLedWithin(RegisteredTopic topic, Duration patience) {
        if (patience.isNegative()) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Void> pause = new CompletableFuture<>();
        backend.timer().after(LOOK_AGAIN, () -> pause.complete(null));
        return pause.thenCompose(over -> isLed(topic))
                .thenCompose(led ->
                        led ? CompletableFuture.completedFuture(true) : isLedWithin(topic, patience.minus(LOOK_AGAIN)));
    }

    private CompletableFuture<Boolean> isLed(RegisteredTopic topic) {
        Set<Integer> leaders = new HashSet<>();
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            Optional<KafkaBackend.Leader> leader = backend.leader(topic.partitionId(partition));
            if (leader.isEmpty()) {
                return CompletableFuture.completedFuture(false);
            }
            leaders.add(leader.get().nodeId());
        }
        leaders.remove(backend.nodeId());
        Liveness liveness = backend.liveness();
        CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
        for (int leader : leaders) {
            all = all.thenCombine(liveness.answers(leader), Boolean::logicalAnd);
        }
        return all;
    }
}
