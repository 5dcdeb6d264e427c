package io.raftlog.raft;

import java.io.IOException;

/** Thrown when another node has received a call but failed to handle it. The call may still have taken effect. */
public final class RemoteFailureException extends IOException {
    private static final long serialVersionUID = 1;

    private final String reason;

    public RemoteFailureException(String peer, String reason) {
        super(peer + " failed: " + reason);
        this.reason = reason;
    }

    /** The text that the other node has sent. */
    public String reason() {
        return reason;
    }
}
