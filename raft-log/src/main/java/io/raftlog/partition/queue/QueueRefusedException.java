package io.raftlog.partition.queue;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;

/** A request to a queue was refused. The code tells whether it may have taken effect. */
public final class QueueRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Refusal refusal;

    public QueueRefusedException(ErrorCode code, String message, String hint) {
        super(message, null, false, false);
        this.refusal = new Refusal(code, message, hint);
    }

    public Refusal refusal() {
        return refusal;
    }
}
