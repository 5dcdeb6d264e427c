package io.raftlog.client.internal.routing;

import io.raftlog.common.Futures;
import io.raftlog.protocol.ErrorCode;

/** Carries a {@link Failure} through futures. {@link Failures} turns it into the public exceptions. */
public final class CallFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Failure failure;

    public CallFailedException(Failure failure) {
        super(failure.toString());
        this.failure = failure;
    }

    public Failure failure() {
        return failure;
    }

    /** Whether a future has failed because the client lacks a permission. */
    public static boolean isDenial(Throwable thrown) {
        return failureOf(thrown).code() == ErrorCode.NOT_AUTHORIZED;
    }

    /**
     * Extracts the failure from a future's exception. Any other exception type indicates a bug in the client or an
     * invalid response, and becomes a failure with an unknown outcome.
     */
    public static Failure failureOf(Throwable thrown) {
        Throwable cause = Futures.cause(thrown);
        if (cause instanceof CallFailedException failed) {
            return failed.failure();
        }
        return Failure.of(ErrorCode.INTERNAL, "a response could not be decoded: " + cause);
    }
}
