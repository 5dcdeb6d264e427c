package io.raftlog.raft;

import io.raftlog.log.disk.CorruptLogException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;

/**
 * A committed entry that the state machine cannot apply. Every replica has it and would fail again after a restart, so
 * a node that encounters one stays down instead of skipping it.
 */
public final class InapplicableEntryException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int MAX_CAUSES = 16;

    private InapplicableEntryException(EntryPosition position, RuntimeException cause) {
        super(position + " cannot be applied: " + cause, cause);
    }

    /** Wraps the failure to apply an entry, unless the failure is about this replica's files: those can be repaired. */
    public static RuntimeException of(EntryPosition position, RuntimeException failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
            if (cause instanceof UncheckedIOException
                    || cause instanceof CorruptLogException
                    || cause instanceof ClosedChannelException) {
                return failure;
            }
            cause = cause.getCause();
        }
        return new InapplicableEntryException(position, failure);
    }
}
