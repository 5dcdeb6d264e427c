package io.raftlog.broker.runtime;

import io.raftlog.common.Futures;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a request. Handlers throw it or fail their futures with it, and listeners translate it into an error
 * response. Its code says whether the request took effect. Any other exception indicates a bug.
 *
 * <p>Immutable. It has no stack trace, because it is an expected result.
 */
public final class RequestException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Refusal refusal;
    private final transient Optional<LeaderRedirect> leader;

    /** @param leader where to send the request instead, if known */
    public RequestException(Refusal refusal, Optional<LeaderRedirect> leader) {
        super(refusal.message(), null, false, false);
        this.refusal = refusal;
        this.leader = leader;
    }

    public RequestException(Refusal refusal) {
        this(refusal, Optional.empty());
    }

    public RequestException(ErrorCode code, String message, String hint) {
        this(new Refusal(code, message, hint));
    }

    /** Creates the exception for a request that violates the protocol. */
    public static RequestException invalid(String message) {
        return new RequestException(ErrorCode.INVALID_REQUEST, message, "");
    }

    /** Throws the refusal, if there is one. */
    public static void throwIfPresent(Optional<Refusal> refusal) {
        if (refusal.isPresent()) {
            throw new RequestException(refusal.get());
        }
    }

    /** Unwraps the failure of a future. Empty if the future succeeded or failed with another exception. */
    public static Optional<RequestException> find(@Nullable Throwable failure) {
        return failure != null && Futures.cause(failure) instanceof RequestException expected
                ? Optional.of(expected)
                : Optional.empty();
    }

    /**
     * Extracts the request's exception from a future's failure, and rethrows any other exception. For use inside
     * {@code handle} or {@code exceptionally}.
     */
    public static RequestException unwrap(Throwable failure) {
        return find(failure).orElseThrow(() -> new CompletionException(Futures.cause(failure)));
    }

    public Refusal refusal() {
        return refusal;
    }

    public ErrorCode code() {
        return refusal.code();
    }

    public Optional<LeaderRedirect> leader() {
        return leader;
    }

    /** A future that has failed with this exception. */
    public <T> CompletableFuture<T> toFuture() {
        return CompletableFuture.failedFuture(this);
    }
}
