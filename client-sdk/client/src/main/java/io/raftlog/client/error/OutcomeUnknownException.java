package io.raftlog.client.error;

import io.raftlog.protocol.Refusal;
import org.jspecify.annotations.Nullable;

/** Indicates that a request got no definite response. The operation may have taken effect, or may still do so. */
public final class OutcomeUnknownException extends RaftlogException {
    private static final long serialVersionUID = 1L;

    public OutcomeUnknownException(Refusal refusal) {
        this(refusal, null);
    }

    public OutcomeUnknownException(Refusal refusal, @Nullable Throwable cause) {
        super(refusal, cause);
    }

    @Override
    public boolean definite() {
        return false;
    }
}
