package io.raftlog.client.error;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import org.jspecify.annotations.Nullable;

/**
 * The base class of failed operations. A {@link RefusedException} means that the operation has no effect. An
 * {@link OutcomeUnknownException} means that it may have taken effect, or may still do so.
 */
public abstract sealed class RaftlogException extends RuntimeException
        permits RefusedException, OutcomeUnknownException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final String reason;
    private final String hint;

    RaftlogException(Refusal refusal, @Nullable Throwable cause) {
        super(refusal.toString(), cause);
        this.code = refusal.code();
        this.reason = refusal.message();
        this.hint = refusal.hint();
    }

    public ErrorCode code() {
        return code;
    }

    /** Returns the error message without the error code and the hint. */
    public String reason() {
        return reason;
    }

    /** Returns the suggested remedy, which may be empty. */
    public String hint() {
        return hint;
    }

    /** Returns whether retrying the same call may succeed. */
    public boolean retriable() {
        return code.retriable();
    }

    /** Whether it is certain that the operation did not happen. */
    public abstract boolean definite();
}
