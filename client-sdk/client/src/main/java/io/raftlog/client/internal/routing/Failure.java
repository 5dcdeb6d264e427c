package io.raftlog.client.internal.routing;

import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.raftlog.common.Throwables;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ErrorCode.Outcome;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.CallHeaders;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.Leader;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a call.
 *
 * <p>Immutable.
 *
 * @param definite whether the call is known to have had no effect
 * @param leader the new leader, if the response named one
 */
public record Failure(Refusal refusal, boolean definite, Optional<LeaderHint> leader) {
    public static Failure of(ErrorCode code, String message) {
        return of(code, message, "");
    }

    public static Failure of(ErrorCode code, String message, String hint) {
        return new Failure(
                new Refusal(code, message, hint), code.outcome() == Outcome.DID_NOT_HAPPEN, Optional.empty());
    }

    public ErrorCode code() {
        return refusal.code();
    }

    /** Whether an idempotent request should be retried: the error is retriable, or the outcome is unknown. */
    public boolean allowsIdempotentRetry() {
        return !definite || code().retriable();
    }

    /**
     * Returns whether even a non-idempotent request may be retried: the error is retriable, and the call had no effect.
     */
    boolean allowsAnyRetry() {
        return definite && code().retriable();
    }

    /** Whether TLS or the login has failed in a way that no retry mends. */
    public boolean deniesEntry() {
        return switch (code()) {
            case UNAUTHENTICATED, AUTHENTICATION_FAILED, TLS_REQUIRED, TLS_HANDSHAKE_FAILED -> true;
            default -> false;
        };
    }

    /** Returns this failure with an unknown outcome. Used when an earlier attempt may have applied the operation. */
    public Failure unknown() {
        return definite ? new Failure(refusal, false, leader) : this;
    }

    @Override
    public String toString() {
        return refusal.toString();
    }

    /** Decodes the error in a node's response. */
    static Failure of(Error error) {
        ErrorCode code = ErrorCode.ofId(error.getCode()).orElse(ErrorCode.INTERNAL);
        String message = ErrorCode.ofId(error.getCode()).isPresent()
                ? error.getMessage()
                : "RL-" + error.getCode() + " (unknown to this client): " + error.getMessage();
        return new Failure(
                new Refusal(code, message, error.getHint()),
                code.outcome() == Outcome.DID_NOT_HAPPEN,
                error.hasLeader() ? leaderOf(error.getLeader()) : Optional.empty());
    }

    /**
     * Translates the status that gRPC reports when there was no response.
     *
     * @param ended the call that ended with {@code status}
     */
    static Failure of(NodeAddress node, Status status, @Nullable Metadata trailers, ClientCall<?, ?> ended) {
        Error refusal = trailers == null ? null : trailers.get(CallHeaders.REFUSAL);
        if (refusal != null) {
            return of(refusal.toBuilder()
                    .setMessage("node at " + node + ": " + refusal.getMessage())
                    .build());
        }
        return wasSent(ended) ? sent(node, status) : neverSent(node, status);
    }

    /** Whether a call failed in the TLS handshake or at the login, so that the node has read none of its messages. */
    static boolean isBeforeLogin(Status status, @Nullable Metadata trailers, ClientCall<?, ?> ended) {
        return (trailers != null && trailers.containsKey(CallHeaders.REFUSAL))
                || (!wasSent(ended)
                        && (status.getCode() == Status.Code.UNAUTHENTICATED || isCausedBy(SSLException.class, status)));
    }

    /** gRPC queues a call until a connection is established, so a call without a remote address was never sent. */
    private static boolean wasSent(ClientCall<?, ?> ended) {
        return ended.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) != null;
    }

    /** Returns whether the TCP connection of a failed call was established, but the handshake of TLS or HTTP/2 failed. */
    static boolean isHandshakeFailure(Status status, ClientCall<?, ?> ended) {
        return !wasSent(ended)
                && status.getCode() != Status.Code.DEADLINE_EXCEEDED
                && status.getCode() != Status.Code.UNAUTHENTICATED
                && Stream.of(UnknownHostException.class, ConnectException.class, NoRouteToHostException.class)
                        .noneMatch(cause -> isCausedBy(cause, status));
    }

    /** Whether the TCP connection or the TLS handshake timed out. */
    static boolean isTransportTimeout(Status status) {
        return isCausedBy(ConnectTimeoutException.class, status)
                || isCausedBy(SslHandshakeTimeoutException.class, status);
    }

    private static Failure neverSent(NodeAddress node, Status status) {
        if (isCausedBy(UnknownHostException.class, status)) {
            return of(
                    ErrorCode.UNREACHABLE,
                    "node at " + node + ": this machine cannot resolve the name " + node.host(),
                    "if this is a node's advertised address, set advertised to one that clients can reach");
        }
        Optional<Failure> tls = TlsFailures.explain(node, status);
        if (tls.isPresent()) {
            return tls.get();
        }
        return switch (status.getCode()) {
            case UNAUTHENTICATED -> of(ErrorCode.LOGIN_UNAVAILABLE, "no login at " + node + ": " + describe(status));
            case UNAVAILABLE -> of(ErrorCode.UNREACHABLE, "node at " + node + ": " + describe(status));
            case DEADLINE_EXCEEDED -> of(ErrorCode.NOT_SENT, "no connection to the node at " + node + " in time");
            default ->
                isCausedBy(SSLException.class, status)
                        ? of(ErrorCode.UNREACHABLE, "node at " + node + ": " + describe(status))
                        : sent(node, status);
        };
    }

    private static Failure sent(NodeAddress node, Status status) {
        String what = "node at " + node + ": " + describe(status);
        return switch (status.getCode()) {
            case UNAVAILABLE -> of(ErrorCode.CONNECTION_LOST, what);
            case DEADLINE_EXCEEDED -> of(ErrorCode.TIMED_OUT, "node at " + node + " did not respond in time");
            case CANCELLED -> of(ErrorCode.CONNECTION_LOST, what);
            case RESOURCE_EXHAUSTED ->
                isConnectionError(status)
                        ? of(ErrorCode.CONNECTION_LOST, what, "the client cancelled too many calls at once")
                        : of(ErrorCode.LIMIT_EXCEEDED, what);
            case FAILED_PRECONDITION -> ClusterBinding.wrongCluster(node, describe(status));
            case UNIMPLEMENTED -> of(ErrorCode.INVALID_REQUEST, what, "is this a raftlog node of the same version?");
            default -> of(ErrorCode.INTERNAL, what);
        };
    }

    private static Optional<LeaderHint> leaderOf(Leader leader) {
        try {
            return leader.getPort() == 0
                    ? Optional.empty()
                    : Optional.of(new LeaderHint(
                            leader.getNodeId(),
                            ClientWire.address(leader.getHost(), leader.getPort()),
                            leader.getLeaderEpoch()));
        } catch (IllegalArgumentException invalid) {
            return Optional.empty();
        }
    }

    private static boolean isCausedBy(Class<? extends Throwable> cause, Status status) {
        for (Throwable each = status.getCause(); each != null; each = each.getCause()) {
            if (cause.isInstance(each)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the node closed the whole connection, as it does when a client cancels too many calls. gRPC
     * reports both a closed connection and an oversized message as {@code RESOURCE_EXHAUSTED}, so this method checks
     * the status description.
     */
    private static boolean isConnectionError(Status status) {
        return status.getDescription() != null && status.getDescription().contains("HTTP/2 error code: ");
    }

    private static String describe(Status status) {
        String cause = status.getCause() == null
                ? null
                : Throwables.rootCause(status.getCause()).getMessage();
        String known = cause == null ? status.getDescription() : cause;
        return known == null ? status.getCode().name() : known;
    }
}
