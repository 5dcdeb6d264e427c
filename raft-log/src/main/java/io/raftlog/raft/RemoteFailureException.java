package io.raftlog.raft;

import java.io.IOException;

/** The other node has received the call and failed; the outcome is unknown. */
public final class RemoteFailureException extends IOException {
    private static final long serialVersionUID = 1;

    public RemoteFailureException(String peer, String reason) {
        super(peer + " failed: " + reason);
    }
}
