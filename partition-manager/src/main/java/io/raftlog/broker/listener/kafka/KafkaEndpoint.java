package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Endpoint;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles the requests of one API key. A connection passes it one request, or several pipelined requests together. The
 * required permissions come from {@link KafkaPermissions}.
 *
 * <p>An instance that keeps state is confined to the connection's event loop.
 */
abstract class KafkaEndpoint implements Endpoint<KafkaRequest, Reply> {
    private static final Map<ApiKeys, String> NAMES =
            Stream.of(ApiKeys.values()).collect(Collectors.toUnmodifiableMap(key -> key, key -> "kafka." + key.name));

    private final ApiKeys key;
    private final KafkaPermissions.Rule rule;

    KafkaEndpoint(ApiKeys key) {
        this.key = key;
        this.rule = KafkaPermissions.of(key);
    }

    /** The name of a request in the metrics and the audit log. */
    static String nameOf(ApiKeys key) {
        return Objects.requireNonNull(NAMES.get(key));
    }

    @Override
    public final String name() {
        return nameOf(key);
    }

    @Override
    public final List<Permission> permissions(KafkaRequest request) {
        return rule.permissions().apply(request.body().data());
    }

    @Override
    public final boolean precedesLogin() {
        return key == ApiKeys.API_VERSIONS || key == ApiKeys.SASL_HANDSHAKE || key == ApiKeys.SASL_AUTHENTICATE;
    }

    @Override
    public final boolean requiresReadyNode() {
        return rule.notReady() != Errors.NONE;
    }

    @Override
    public final CompletableFuture<Reply> refuse(KafkaRequest request, Refusal refusal) {
        return notReady(request, refusal);
    }

    @Override
    public final CompletableFuture<Reply> handleDenied(Caller caller, KafkaRequest request, Denials denials) {
        return errorReply(
                request, KafkaErrors.ofDenied(denials.permissions().iterator().next()), denials.first());
    }

    /** Responds to a request that arrives while the node is starting or stopping. */
    CompletableFuture<Reply> notReady(KafkaRequest request, Refusal refusal) {
        // A request that needs no ready node gets here only in place of a denial.
        Errors error = requiresReadyNode()
                ? notReadyError(request)
                : KafkaErrors.retriableInPlaceOf(
                        KafkaErrors.ofDenied(permissions(request).get(0)));
        return errorReply(request, error, refusal);
    }

    /** A transactional producer must look for another coordinator. A producer without one can only retry. */
    private Errors notReadyError(KafkaRequest request) {
        return request.body().data() instanceof InitProducerIdRequestData init && init.transactionalId() != null
                ? Errors.COORDINATOR_NOT_AVAILABLE
                : rule.notReady();
    }

    private static CompletableFuture<Reply> errorReply(KafkaRequest request, Errors error, Refusal refusal) {
        return CompletableFuture.completedFuture(
                Reply.error(request.body(), error.exception(KafkaErrors.message(refusal))));
    }

    @Override
    public final void reportResult(Reply reply, Consumer<String> result) {
        result.accept(ResponseErrors.nameIn(reply.message()));
    }

    /** Called once all the requests that a connection starts together have passed through the {@link Api}. */
    void flush() {}
}
