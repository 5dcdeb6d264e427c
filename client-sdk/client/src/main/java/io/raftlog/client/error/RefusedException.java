package io.raftlog.client.error;

import io.raftlog.protocol.Refusal;
import org.jspecify.annotations.Nullable;

/** Indicates that an operation definitely failed: it had no effect and will have none later. */
public sealed class RefusedException extends RaftlogException permits OffsetOutOfRangeException, DecodingException {
    private static final long serialVersionUID = 1L;

    public RefusedException(Refusal refusal) {
        this(refusal, null);
    }

    public RefusedException(Refusal refusal, @Nullable Throwable cause) {
        super(refusal, cause);
    }

    @Override
    public final boolean definite() {
        return true;
    }
}
