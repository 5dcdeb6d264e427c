package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The entry point for every client request of every protocol. It authorizes the caller, checks that the node is ready,
 * runs the handler and counts the result.
 *
 * <p>Thread-safe.
 */
public final class Api {
    /** The value of the {@code code} metric label for a successful request. */
    public static final String OK = "ok";

    private final Authorizer authorizer;
    private final ClientQuotas quotas;
    private final ServingGate gate;
    private final NodeMeter meter;

    public Api(Authorizer authorizer, ServingGate gate, NodeMeter meter) {
        this(authorizer, ClientQuotas.NONE, gate, meter);
    }

    public Api(Authorizer authorizer, ClientQuotas quotas, ServingGate gate, NodeMeter meter) {
        this.quotas = quotas;
        this.authorizer = authorizer;
        this.gate = gate;
        this.meter = meter;
    }

    /**
     * Starts a request on the calling thread, which preserves the order of a connection's requests. Never throws.
     *
     * @return the handler's future itself, so that cancelling it cancels a long poll
     */
    public <Q, R> CompletableFuture<R> call(Endpoint<Q, R> endpoint, Caller caller, Q request) {
        CompletableFuture<R> response = start(endpoint, caller, request);
        if (!meter.equals(NodeMeter.NONE)) {
            response.whenComplete((result, failure) -> {
                if (failure == null) {
                    endpoint.reportResult(result, code -> meter.recordResponse(endpoint.name(), code));
                } else if (!response.isCancelled()) {
                    meter.recordResponse(endpoint.name(), label(failure));
                }
            });
        }
        return response;
    }

    private <Q, R> CompletableFuture<R> start(Endpoint<Q, R> endpoint, Caller caller, Q request) {
        try {
            Denials denials = endpoint.precedesLogin()
                    ? Denials.NONE
                    : authorizer.check(caller, endpoint.name(), endpoint.permissions(request));
            // A node that is not ready may have old ACLs. Clients give up on a denial, so it tells them to retry.
            Optional<Refusal> notReady =
                    endpoint.requiresReadyNode() || !denials.isEmpty() ? notReady(caller) : Optional.empty();
            if (notReady.isPresent()) {
                return endpoint.refuse(request, notReady.get());
            }
            if (denials.isThrottled()) {
                return endpoint.refuse(request, denials.first());
            }
            return denials.isEmpty()
                    ? endpoint.handle(caller, request)
                    : endpoint.handleDenied(caller, request, denials);
        } catch (RuntimeException | Error e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Authorizes what a request turns out to need while it runs, such as creating a missing topic. Returns a refusal if
     * the caller lacks the permission or the node is not ready.
     *
     * @param action what needs the permission, for the audit log
     */
    public Optional<Refusal> admit(Caller caller, String action, Permission permission) {
        Denials denials = authorizer.check(caller, action, List.of(permission));
        return notReady(caller).or(() -> denials.isEmpty() ? Optional.empty() : Optional.of(denials.first()));
    }

    /** Returns a refusal while the node starts or stops. Its reason can be a notice, which is free text with names. */
    Optional<Refusal> notReady(Caller caller) {
        return gate.refusal()
                .map(refusal -> authorizer.allows(caller, DESCRIBE.cluster())
                                && view(caller).showsAllNames()
                        ? refusal
                        : new Refusal(
                                refusal.code(),
                                "the node is starting or stopping",
                                "try again shortly, or use another node"));
    }

    /** Returns what the caller may see, for filtering a response. */
    public CallerView view(Caller caller) {
        return new CallerView(authorizer, caller);
    }

    /** For filtering a response. A request's own permissions belong in {@link Endpoint#permissions}. */
    public Authorizer authorizer() {
        return authorizer;
    }

    /** Whether the node has started and is not stopping. */
    public boolean isReady() {
        return gate.refusal().isEmpty();
    }

    /** The listeners apply the quotas, because only they can pause a connection. */
    public ClientQuotas quotas() {
        return quotas;
    }

    /** Counts a request that its listener could not parse. */
    public void countMalformed(String endpoint, String code) {
        meter.recordResponse(endpoint, code);
    }

    /** Returns the value of the {@code code} metric label for a failure. */
    public static String label(Throwable failure) {
        return RequestException.find(failure)
                .map(RequestException::code)
                .orElse(ErrorCode.INTERNAL)
                .label();
    }
}
