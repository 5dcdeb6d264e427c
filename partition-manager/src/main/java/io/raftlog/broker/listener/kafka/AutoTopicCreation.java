package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.Caller;
import io.raftlog.broker.api.Permission;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.TopicRules;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the missing topics of Metadata requests. Concurrent requests for a topic share one proposal and one wait for
 * leaders.
 *
 * <p>Thread-safe.
 */
final class AutoTopicCreation {
    private static final Logger LOG = LoggerFactory.getLogger(AutoTopicCreation.class);
    /** Metadata requests carry no timeout. The shortest default among clients is five seconds. */
    private static final Duration LEADER_WAIT = Duration.ofSeconds(3);

    private final KafkaBackend backend;

    private final Map<String, CompletableFuture<Void>> inFlight = new ConcurrentHashMap<>();

    AutoTopicCreation(KafkaBackend backend) {
        this.backend = backend;
    }

    /** Starts to create those of the topics that are missing and may be created. */
    void createMissing(Caller caller, Collection<String> names) {
        for (String name : names) {
            CompletableFuture<Void> creation = new CompletableFuture<>();
            if (isCreatable(name) && inFlight.putIfAbsent(name, creation) == null) {
                create(caller, name).whenComplete((done, failure) -> {
                    inFlight.remove(name);
                    if (failure == null) {
                        creation.complete(null);
                    } else {
                        creation.completeExceptionally(failure);
                    }
                });
            }
        }
    }

    /** Completes when this node is no longer creating any of these topics, successfully or not. */
    CompletableFuture<Void> finished(Collection<String> names) {
        return CompletableFuture.allOf(
                names.stream().map(inFlight::get).filter(Objects::nonNull).toArray(CompletableFuture[]::new));
    }

    private boolean isCreatable(String name) {
        MetadataImage image = backend.metadata().image();
        return TopicRules.checkNewName(name, image).isEmpty()
                && TopicRequests.collidingTopic(name, image).isEmpty();
    }

    private CompletableFuture<?> create(Caller caller, String name) {
        return backend.api()
                .admit(caller, Permission.Operation.CREATE.topic(name))
                .map(refusal -> new RequestException(refusal).<CreateTopicResponse>toFuture())
                .orElseGet(() -> backend.handlers()
                        .topics()
                        .create(CreateTopicRequest.newBuilder().setName(name).build(), List.of()))
                .handle((created, failure) -> failure == null || exists(name, RequestException.unwrap(failure)))
                .thenCompose(exists -> exists ? awaitLeaders(name) : CompletableFuture.completedFuture(null));
    }

    /**
     * Whether the creation failed only because the topic exists, as when another node created it first. Other failures
     * are only logged, and the client sees an unknown topic.
     */
    private static boolean exists(String name, RequestException failure) {
        if (failure.code() != ErrorCode.TOPIC_EXISTS) {
            LOG.info("cannot create topic {} for a client: {}", name, KafkaErrors.message(failure.refusal()));
        }
        return failure.code() == ErrorCode.TOPIC_EXISTS;
    }

    private CompletableFuture<Void> awaitLeaders(String name) {
        return ApiResults.attempt(
                () -> backend.metadata()
                        .topic(name)
                        .thenCompose(topic -> backend.leaders().awaitPreferredLeaders(topic.id(), 0, LEADER_WAIT))
                        .thenRun(() -> {}),
                deleted -> null);
    }
}
