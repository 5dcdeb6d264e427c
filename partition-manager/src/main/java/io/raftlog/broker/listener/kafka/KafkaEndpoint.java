package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Endpoint;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles the requests of one API key. A connection passes it one request, or several pipelined requests together. The
 * required permissions come from {@link KafkaPermissions}.
 *
 * <p>An instance that keeps state is confined to the connection's event loop.
 */
abstract class KafkaEndpoint implements Endpoint<KafkaRequest, Reply> {
    private final String name;
    private final KafkaPermissions.Rule rule;

    KafkaEndpoint(ApiKeys key) {
        this.name = "kafka." + key.name;
        this.rule = KafkaPermissions.of(key);
    }

    @Override
    public final String name() {
        return name;
    }

    @Override
    public final List<Permission> permissions(KafkaRequest request) {
        return rule.permissions().apply(request.body().data());
    }

    @Override
    public final boolean requiresReadyNode() {
        return rule.notReady() != Errors.NONE;
    }

    @Override
    public final CompletableFuture<Reply> refuse(KafkaRequest request, Refusal refusal) {
        return refusal.code() == ErrorCode.NOT_READY
                ? notReady(request, refusal)
                : errorReply(request, KafkaErrors.of(refusal.code()), refusal);
    }

    /** Responds to a request that arrives while the node is starting or stopping. */
    CompletableFuture<Reply> notReady(KafkaRequest request, Refusal refusal) {
        return errorReply(request, requiresReadyNode() ? rule.notReady() : KafkaErrors.of(refusal.code()), refusal);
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
