package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DELETE;

import io.raftlog.broker.api.RequestMetadata;
import io.raftlog.broker.api.TopicHandler;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResultCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Deletes topics, by name or by id. As in Kafka, repeated entries are refused, and so is a topic that appears both by
 * name and by id.
 *
 * <p>Thread-safe.
 */
final class TopicDeletionRequests {
    private final KafkaBackend backend;

    private record Target(@Nullable String name, Uuid id) implements Comparable<Target> {
        /** Makes targets comparable, so that a hash table stays fast if many names have the same hash code. */
        private static final Comparator<Target> ORDER = Comparator.comparing(
                        Target::name, Comparator.nullsFirst(Comparator.<String>naturalOrder()))
                .thenComparing(Target::id);

        @Override
        public int compareTo(Target other) {
            return ORDER.compare(this, other);
        }

        boolean hasId() {
            return !id.equals(Uuid.ZERO_UUID);
        }

        boolean isIn(MetadataImage image) {
            return (name == null ? image.topic(KafkaBackend.uuid(id)) : image.topic(name)).isPresent();
        }

        boolean isWellFormed() {
            return (name == null) == hasId();
        }
    }

    TopicDeletionRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.<DeleteTopicsRequest>serve(
                ApiKeys.DELETE_TOPICS, (context, request) -> delete(request, backend.access(context)));
    }

    private CompletableFuture<DeleteTopicsResponseData> delete(DeleteTopicsRequest request, RequestAccess access) {
        List<Target> targets = request.topics().stream()
                .map(topic -> new Target(topic.name(), topic.topicId()))
                .toList();
        List<Target> wellFormed = targets.stream().filter(Target::isWellFormed).toList();
        Set<Target> duplicates = Duplicates.of(wellFormed, target -> target);
        Set<Target> distinct = new LinkedHashSet<>(wellFormed);
        List<Target> entries = new ArrayList<>(
                targets.stream().filter(target -> !target.isWellFormed()).toList());
        for (Target byName : wellFormed) {
            Optional<Target> byId = backend.topic(byName.name(), Uuid.ZERO_UUID)
                    .filter(topic -> access.allows(DELETE.topic(topic.name())))
                    .map(topic -> new Target(null, KafkaBackend.uuid(topic.id())))
                    .filter(distinct::contains);
            if (byId.isPresent() && !duplicates.contains(byName)) {
                // The request lists this topic both by name and by id. Merge the two entries into one with both fields,
                // which is then refused as malformed.
                entries.add(new Target(byName.name(), byId.get().id()));
                distinct.remove(byName);
                distinct.remove(byId.get());
            }
        }
        distinct.addAll(duplicates);
        entries.addAll(distinct);
        var metadata = backend.metadata().forRequest();
        return ApiResults.forEach(
                        entries,
                        target -> ApiResults.attempt(
                                () -> delete(target, duplicates, metadata, access),
                                error -> refused(target, error, access)))
                .thenApply(results -> new DeleteTopicsResponseData()
                        .setResponses(new DeletableTopicResultCollection(results.iterator())));
    }

    private CompletableFuture<DeletableTopicResult> delete(
            Target target, Set<Target> duplicates, RequestMetadata metadata, RequestAccess access) {
        if (!target.isWellFormed()) {
            throw new InvalidRequestException("a topic is deleted either by its name or by its id");
        } else if (duplicates.contains(target)) {
            throw new InvalidRequestException("the request names this topic more than once");
        }
        TopicHandler handler = backend.handlers().topics();
        String name = target.name();
        if (name != null && !access.sees(name)) {
            // As in Kafka, Describe is enough to learn that a topic does not exist.
            access.require(DELETE.topic(name));
        }
        return metadata.image(target::isIn)
                .thenCompose(current -> {
                    if (name != null) {
                        String existing =
                                backend.metadata().requireTopic(name, current).name();
                        access.require(DELETE.topic(existing));
                        return handler.delete(existing, false);
                    }
                    UUID id = KafkaBackend.uuid(target.id());
                    if (!target.isIn(current)) {
                        throw new RequestException(TopicRules.unknownTopicId(id));
                    }
                    access.require(DELETE.topic(id));
                    return handler.delete(id);
                })
                .thenApply(topic ->
                        new DeletableTopicResult().setName(topic.name()).setTopicId(KafkaBackend.uuid(topic.id())));
    }

    private DeletableTopicResult refused(Target target, ApiError error, RequestAccess access) {
        Optional<String> deniedById = error.is(Errors.TOPIC_AUTHORIZATION_FAILED)
                ? backend.topic(null, target.id()).map(RegisteredTopic::name).filter(access::sees)
                : Optional.empty();
        boolean unknownId = target.hasId() && error.is(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        return new DeletableTopicResult()
                .setName(deniedById.orElse(target.name()))
                .setTopicId(target.id())
                .setErrorCode((unknownId ? Errors.UNKNOWN_TOPIC_ID : error.error()).code())
                .setErrorMessage(error.message());
    }
}
