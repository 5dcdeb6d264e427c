package io.raftlog.broker.config;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;

/** The node did not start. Its resources are released, so it can be started again. */
public final class NodeStartException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient Refusal refusal;

    public NodeStartException(Refusal refusal) {
        super(refusal.message());
        this.refusal = refusal;
    }

    public NodeStartException(ErrorCode code, String message, String hint) {
        this(new Refusal(code, message, hint));
    }

    public NodeStartException(ErrorCode code, String message, String hint, Throwable cause) {
        super(message, cause);
        this.refusal = new Refusal(code, message, hint);
    }

    /** Code, reason, and what to do next. */
    public Refusal refusal() {
        return refusal;
    }
}
