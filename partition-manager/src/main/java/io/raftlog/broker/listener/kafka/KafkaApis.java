package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.ClientQuotas;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.common.Futures;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.UpdateFeaturesRequest;

/**
 * Maps API keys to endpoints, and passes every request through the {@link Api}. The supported request versions are
 * those of Kafka 4.4.
 *
 * <p>Endpoints are registered before the first request; the object is thread-safe from then on.
 */
final class KafkaApis {
    private final Map<ApiKeys, Supplier<KafkaEndpoint>> endpoints = new EnumMap<>(ApiKeys.class);
    private final Api api;
    private final KeyedExecutor bulk;
    private final String clusterId;
    private final int nodeId;
    private final IntSupplier clusterLevel;
    private Consumer<String> onDisconnect = connectionId -> {};

    /**
     * @param clusterLevel the cluster level in this node's copy of the metadata
     * @param bulk parses and starts each {@link BulkRequest}
     */
    KafkaApis(Api api, String clusterId, int nodeId, IntSupplier clusterLevel, Executor bulk) {
        this.bulk = new KeyedExecutor(bulk);
        this.api = api;
        this.clusterId = clusterId;
        this.nodeId = nodeId;
        this.clusterLevel = clusterLevel;
        this.<ApiVersionsRequest>serve(
                ApiKeys.API_VERSIONS,
                (context, request) -> CompletableFuture.completedFuture(versions(context.header, request)));
        this.<UpdateFeaturesRequest>serve(
                ApiKeys.UPDATE_FEATURES,
                (context, request) ->
                        CompletableFuture.completedFuture(new Features(clusterLevel.getAsInt()).update(request)));
    }

    /** @param handler returns the response message for a request with this API key */
    <Q extends AbstractRequest> void serve(
            ApiKeys key, BiFunction<RequestContext, Q, CompletableFuture<? extends ApiMessage>> handler) {
        this.<Q, ApiMessage>serve(key, handler, Reply::of);
    }

    /** @param reply turns the handler's response into a reply */
    <Q extends AbstractRequest, R extends ApiMessage> void serve(
            ApiKeys key,
            BiFunction<RequestContext, Q, CompletableFuture<? extends R>> handler,
            Function<R, Reply> reply) {
        KafkaEndpoint endpoint = new KafkaEndpoint(key) {
            @Override
            @SuppressWarnings("unchecked") // Kafka's parser chooses the request's class by the same key.
            public CompletableFuture<Reply> handle(Caller caller, KafkaRequest request) {
                return Futures.mapCancellable(handler.apply(request.context(), (Q) request.body()), reply);
            }
        };
        register(key, () -> endpoint);
    }

    /**
     * @param endpoint supplies the endpoint; called once each time a connection starts one request or several pipelined
     *     requests
     */
    void register(ApiKeys key, Supplier<KafkaEndpoint> endpoint) {
        endpoints.put(key, endpoint);
    }

    /** Responds to every request with an error, for a feature that does not exist here. */
    void refuse(Errors error, String message, ApiKeys... keys) {
        for (ApiKeys key : keys) {
            serve(
                    key,
                    (context, request) -> CompletableFuture.completedFuture(
                            request.getErrorResponse(error.exception(message)).data()));
        }
    }

    /** Sets what runs with the id of a connection, once it is closed and its requests have ended. */
    void onDisconnect(Consumer<String> action) {
        onDisconnect = action;
    }

    void disconnected(String connectionId) {
        onDisconnect.accept(connectionId);
    }

    ClientQuotas quotas() {
        return api.quotas();
    }

    boolean restricts(Caller caller) {
        return api.authorizer().restricts(caller);
    }

    KeyedExecutor bulk() {
        return bulk;
    }

    /** Whether this key and version are served. If not, the connection is closed, as in Kafka. */
    boolean serves(RequestHeader header) {
        return endpoints.containsKey(header.apiKey())
                && (header.isApiVersionSupported() || header.apiKey() == ApiKeys.API_VERSIONS);
    }

    /**
     * Starts requests of one connection in their order.
     *
     * @param requests at least one, all with the same key
     * @return a reply for each request; cancelling the reply of a long poll ends the poll
     */
    List<CompletableFuture<Reply>> handle(List<KafkaRequest> requests) {
        try {
            KafkaEndpoint endpoint =
                    Objects.requireNonNull(endpoints.get(requests.get(0).key())).get();
            List<CompletableFuture<Reply>> replies = requests.stream()
                    .map(request -> api.call(endpoint, request.caller(), request))
                    .toList();
            endpoint.flush();
            return replies;
        } catch (RuntimeException e) {
            return Collections.nCopies(requests.size(), CompletableFuture.failedFuture(e));
        }
    }

    /**
     * Handles ApiVersions. A request with an unsupported version gets a version 0 error response that lists the
     * supported versions (KIP-511).
     */
    private ApiVersionsResponseData versions(RequestHeader header, ApiVersionsRequest request) {
        var response = new ApiVersionsResponseData();
        if (!header.isApiVersionSupported()) {
            response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        } else if (!request.isValid()) {
            return response.setErrorCode(Errors.INVALID_REQUEST.code());
        } else if (isMisrouted(request.data())) {
            return response.setErrorCode(Errors.REBOOTSTRAP_REQUIRED.code());
        }
        for (ApiKeys key : endpoints.keySet()) {
            response.apiKeys()
                    .add(new ApiVersion()
                            .setApiKey(key.id)
                            .setMinVersion(firstVersion(key))
                            .setMaxVersion(key.latestVersion(false)));
        }
        return new Features(clusterLevel.getAsInt()).addTo(response);
    }

    /** Whether the client expects another node at this address, because its metadata is stale (KIP-1242). */
    private boolean isMisrouted(ApiVersionsRequestData request) {
        return request.clusterId() != null && !(request.clusterId().equals(clusterId) && request.nodeId() == nodeId);
    }

    /**
     * The oldest version to advertise. librdkafka compresses only if the broker advertises version 0 of Produce, so
     * that version is advertised although it is not served (KAFKA-18659).
     */
    private static short firstVersion(ApiKeys key) {
        return key == ApiKeys.PRODUCE ? 0 : key.oldestVersion();
    }
}
