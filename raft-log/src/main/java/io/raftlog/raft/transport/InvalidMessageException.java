package io.raftlog.raft.transport;

import java.io.IOException;

/** Thrown for a message that no correct node sends. The message had no effect. */
public final class InvalidMessageException extends IOException {
    private static final long serialVersionUID = 1L;

    public InvalidMessageException(String reason) {
        super(reason);
    }
}
