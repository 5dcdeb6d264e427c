package io.raftlog.client.error;

import io.raftlog.protocol.Refusal;
import org.jspecify.annotations.Nullable;

/** There was no response: the operation may have happened, or may still happen. */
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
