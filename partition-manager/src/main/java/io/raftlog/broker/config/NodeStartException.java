package io.raftlog.broker.config;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;

/** Thrown when a node fails to start. All its resources have been released, so the start can be retried. */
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

    /** Returns the error code, the message and a hint for the operator. */
    public Refusal refusal() {
        return refusal;
    }
}
