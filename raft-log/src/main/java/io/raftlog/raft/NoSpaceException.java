package io.raftlog.raft;

import io.raftlog.common.Futures;
import java.io.IOException;

/** A follower has refused an append, because its disk is nearly full. Nothing was appended, and the leader retries later. */
public final class NoSpaceException extends IOException {
    private static final long serialVersionUID = 1L;
    private static final String MESSAGE = "the follower has no disk space for records";

    public NoSpaceException() {
        super(MESSAGE);
    }

    /** Whether a call has failed with this exception on the other node. */
    public static boolean isCauseOf(Throwable failure) {
        return Futures.cause(failure) instanceof RemoteFailureException remote
                && String.valueOf(remote.getMessage()).contains(MESSAGE);
    }
}
