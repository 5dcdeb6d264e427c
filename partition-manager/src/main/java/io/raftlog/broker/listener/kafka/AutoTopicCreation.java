package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.CreateTopicHandler.NewTopic;
import io.raftlog.broker.api.TopicStatus;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the topics that clients ask for and that do not exist. Concurrent requests for a topic share one proposal and one wait
 * for its leaders.
 *
 * <p>Thread-safe.
 */
final class AutoTopicCreation {
    private static final Logger LOG = LoggerFactory.getLogger(AutoTopicCreation.class);
    /** Metadata requests have no timeout of their own. The least patient clients wait for five seconds. */
    private static final Duration LEADER_WAIT = Duration.ofSeconds(3);

    private final KafkaBackend backend;
    private final PreferredLeaders leaders;
    private final Map<String, CompletableFuture<Void>> inFlight = new ConcurrentHashMap<>();

    AutoTopicCreation(KafkaBackend backend) {
        this.backend = backend;
        this.leaders = new PreferredLeaders(backend);
    }

    /** Starts to create those of the topics that are missing and may be created. */
    void createMissing(Collection<String> names) {
        for (String name : names) {
            CompletableFuture<Void> creation = new CompletableFuture<>();
            if (isCreatable(name) && inFlight.putIfAbsent(name, creation) == null) {
                create(name).whenComplete((done, failure) -> {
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
                && TopicRequests.holderOfName(name, image).isEmpty();
    }

    private CompletableFuture<Void> create(String name) {
        return backend.handlers()
                .createTopic()
                .handle(new NewTopic(name, 0, 0, Map.of(), false))
                .thenCompose(answer -> {
                    if (answer instanceof Answer.Refused<TopicStatus> refused
                            && refused.refusal().code() != ErrorCode.TOPIC_EXISTS) {
                        // As in Kafka, the client learns only that the topic is unknown.
                        LOG.info(
                                "cannot create topic {} for a client: {}",
                                name,
                                KafkaErrors.message(refused.refusal()));
                        return CompletableFuture.completedFuture(null);
                    }
                    // Another node may have been first.
                    return backend.metadata()
                            .topic(name)
                            .thenCompose(found -> found instanceof Answer.Given<RegisteredTopic> topic
                                    ? leaders.await(topic.value().id(), 0, LEADER_WAIT)
                                    : CompletableFuture.completedFuture(null));
                });
    }
}
