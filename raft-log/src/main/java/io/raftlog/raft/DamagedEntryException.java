package io.raftlog.raft;

import java.io.IOException;

/** Thrown when an entry's data in the state machine's files is missing or does not match the entry's command. */
public final class DamagedEntryException extends IOException {
    private static final long serialVersionUID = 1L;

    public DamagedEntryException(String reason) {
        super(reason);
    }

    /** @param cause what is wrong with the data */
    public DamagedEntryException(Exception cause) {
        super(cause.getMessage(), cause);
    }
}
