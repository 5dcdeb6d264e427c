package io.raftlog.broker.api;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One type of request of one protocol, as its listener declares it to the {@link Api}.
 *
 * <p>Thread-safe.
 *
 * @param <Q> the request
 * @param <R> the response
 */
public interface Endpoint<Q, R> {
    /** The {@code method} label in the request metrics. */
    String name();

    /** Returns the permissions that the caller needs for this request. */
    List<Permission> permissions(Q request);

    /** Whether clients send this request before they log in. Its caller then says nothing about who the client is. */
    default boolean precedesLogin() {
        return false;
    }

    /** Whether requests are refused while the node starts or stops. */
    boolean requiresReadyNode();

    /** Runs an admitted request. It may throw or fail with a {@link RequestException}. */
    CompletableFuture<R> handle(Caller caller, Q request);

    /**
     * Responds to a request whose caller lacks some of its permissions. The node is ready. An endpoint that answers entry
     * by entry overrides this, and runs the entries that are not denied.
     */
    default CompletableFuture<R> handleDenied(Caller caller, Q request, Denials denials) {
        return refuse(request, denials.first());
    }

    /** Responds to a request that was not admitted. */
    default CompletableFuture<R> refuse(Q request, Refusal refusal) {
        return new RequestException(refusal).toFuture();
    }

    /**
     * Calls {@code result} once for each response message that the client receives. The argument is the message's first
     * error, or {@link Api#OK}.
     */
    void reportResult(R response, Consumer<String> result);
}
