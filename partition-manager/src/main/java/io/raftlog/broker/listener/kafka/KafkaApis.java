package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.runtime.NodeMeter;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.UpdateFeaturesRequest;

/**
 * The requests that are served, and who answers each. All versions are served that Kafka 4.3 serves.
 *
 * <p>Filled before the first request comes, thread-safe from then on.
 */
final class KafkaApis {
    /**
     * A client's request.
     *
     * @param order the same for all requests of a connection
     */
    record Asked(RequestContext context, AbstractRequest request, AppendOrder order) {
        ApiKeys api() {
            return context.header.apiKey();
        }

        /**
         * Whether it may begin before an earlier request of its connection is answered. Partitions append batches in the
         * order in which they get them; but those of a transaction may first wait for it, and others would overtake them.
         */
        boolean mayOverlap(Asked earlier) {
            return request instanceof ProduceRequest next
                    && earlier.request instanceof ProduceRequest previous
                    && Objects.equals(next.transactionalId(), previous.transactionalId());
        }
    }

    private final Map<ApiKeys, Function<List<Asked>, List<CompletableFuture<Reply>>>> handlers =
            new EnumMap<>(ApiKeys.class);

    private final NodeMeter meter;
    private final IntSupplier clusterLevel;

    /**
     * @param meter told of each answer
     * @param clusterLevel what this node's copy of the metadata says
     */
    KafkaApis(NodeMeter meter, IntSupplier clusterLevel) {
        this.meter = meter;
        this.clusterLevel = clusterLevel;
        serve(
                ApiKeys.API_VERSIONS,
                (context, request) ->
                        CompletableFuture.completedFuture(versions(context.header, (ApiVersionsRequest) request)));
        this.<UpdateFeaturesRequest>serve(
                ApiKeys.UPDATE_FEATURES,
                (context, request) ->
                        CompletableFuture.completedFuture(new Features(clusterLevel.getAsInt()).update(request)));
    }

    /** @param handler answers with a message of the request's kind */
    <R extends AbstractRequest> void serve(
            ApiKeys api, BiFunction<RequestContext, R, CompletableFuture<? extends ApiMessage>> handler) {
        this.<R>serveReplies(
                api, (context, request) -> handler.apply(context, request).thenApply(Reply::of));
    }

    /** As {@link #serve}, where a reply is more than a message. */
    @SuppressWarnings("unchecked") // Kafka's parser makes the request's class from the same key.
    <R extends AbstractRequest> void serveReplies(
            ApiKeys api, BiFunction<RequestContext, R, CompletableFuture<Reply>> handler) {
        handlers.put(
                api,
                requests -> requests.stream()
                        .map(asked -> handler.apply(asked.context(), (R) asked.request()))
                        .toList());
    }

    /**
     * As {@link #serveReplies}, for requests that gain from being handled together.
     *
     * @param handler gets those that were read together, in their order, and returns a reply for each
     */
    void serveTogether(ApiKeys api, Function<List<Asked>, List<CompletableFuture<Reply>>> handler) {
        handlers.put(api, handler);
    }

    /** For what is asked of all brokers of Kafka and does not exist here: its clients know the error and go on. */
    void refuse(Errors error, String why, ApiKeys... apis) {
        for (ApiKeys api : apis) {
            serve(
                    api,
                    (context, request) -> CompletableFuture.completedFuture(
                            request.getErrorResponse(error.exception(why)).data()));
        }
    }

    /** Whether a request of this kind and version is answered; Kafka closes the connection otherwise, and so do we. */
    boolean serves(RequestHeader header) {
        return handlers.containsKey(header.apiKey())
                && (header.isApiVersionSupported() || header.apiKey() == ApiKeys.API_VERSIONS);
    }

    /**
     * Begins requests of one client in their order.
     *
     * @param requests at least one, all of the same kind
     * @return a reply for each
     */
    List<CompletableFuture<Reply>> handle(List<Asked> requests) {
        ApiKeys api = requests.get(0).api();
        try {
            List<CompletableFuture<Reply>> replies =
                    Objects.requireNonNull(handlers.get(api)).apply(requests);
            if (meter != NodeMeter.NONE) {
                // Not futures that follow them: the connection cancels these.
                replies.forEach(reply -> reply.thenAccept(
                        done -> meter.answered("kafka." + api.name, AnswerError.nameIn(done.message()))));
            }
            return replies;
        } catch (RuntimeException e) {
            return Collections.nCopies(requests.size(), CompletableFuture.failedFuture(e));
        }
    }

    /** A client that asks in a version of the future is told so in version 0, with what there is (KIP-511). */
    private ApiVersionsResponseData versions(RequestHeader header, ApiVersionsRequest request) {
        var response = new ApiVersionsResponseData();
        if (!header.isApiVersionSupported()) {
            response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        } else if (!request.isValid()) {
            return response.setErrorCode(Errors.INVALID_REQUEST.code());
        }
        for (ApiKeys api : handlers.keySet()) {
            response.apiKeys()
                    .add(new ApiVersion()
                            .setApiKey(api.id)
                            .setMinVersion(firstVersion(api))
                            .setMaxVersion(api.latestVersion(false)));
        }
        return new Features(clusterLevel.getAsInt()).addTo(response);
    }

    /** librdkafka compresses only for brokers that name version 0 of Produce, although none serves it (KAFKA-18659). */
    private static short firstVersion(ApiKeys api) {
        return api == ApiKeys.PRODUCE ? 0 : api.oldestVersion();
    }
}
