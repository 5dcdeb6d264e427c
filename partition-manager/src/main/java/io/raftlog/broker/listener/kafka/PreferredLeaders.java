package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.listener.kafka.KafkaBackend.Layout;
import io.raftlog.metadata.RegisteredTopic;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Waits for the leaders of new partitions. Kafka names the preferred leaders when it creates partitions, and clients rely on
 * it: they keep an answer without a leader for minutes, and with {@code acks=0} they do not notice that a leader has moved.
 * Here leaders are elected, so the answer to a creation waits.
 *
 * <p>Thread-safe.
 */
final class PreferredLeaders {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private final KafkaBackend backend;

    PreferredLeaders(KafkaBackend backend) {
        this.backend = backend;
    }

    /**
     * Completes when the partitions have the leaders that they will keep, when the topic is deleted, or after the timeout.
     *
     * @param firstPartition the partitions below it are not new
     */
    CompletableFuture<Void> await(UUID topicId, int firstPartition, Duration timeout) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (timeout.isNegative() || timeout.isZero()) {
            return CompletableFuture.completedFuture(null);
        }
        var alarm = backend.timer().after(timeout, () -> done.completeAsync(() -> null, backend.executor()));
        poll(topicId, firstPartition, done);
        return done.whenComplete((nothing, failure) -> alarm.cancel());
    }

    private void poll(UUID topicId, int firstPartition, CompletableFuture<Void> done) {
        RegisteredTopic topic = backend.metadata().image().topic(topicId).orElse(null);
        if (topic == null
                || IntStream.range(firstPartition, topic.partitions().size())
                        .allMatch(partition -> isSettled(topic, partition))) {
            done.complete(null);
        } else if (!done.isDone()) {
            backend.timer()
                    .after(POLL_INTERVAL, () -> backend.executor().execute(() -> poll(topicId, firstPartition, done)));
        }
    }

    /** Waiting does not help without a majority, nor for a preferred leader that is down. */
    private boolean isSettled(RegisteredTopic topic, int partition) {
        Layout layout = backend.layout(topic, partition);
        int preferred = layout.replicas().get(0);
        return layout.leaderId() == preferred
                || (layout.leader().isPresent() && !backend.liveness().mayLead(preferred))
                || layout.alive().size() <= layout.replicas().size() / 2;
    }
}
