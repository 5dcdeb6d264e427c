package io.raftlog.raft;

import io.raftlog.log.disk.CorruptLogException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;

/**
 * Thrown when the state machine cannot apply a committed entry. The failure would recur on every replica and after
 * every restart, so the node stays down rather than skip the entry.
 */
public final class InapplicableEntryException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int MAX_CAUSES = 16;

    private InapplicableEntryException(EntryPosition position, RuntimeException cause) {
        super(position + " cannot be applied: " + cause, cause);
    }

    /**
     * Wraps a failure to apply an entry. A failure caused by this replica's files is returned unchanged, because the
     * files can be repaired.
     */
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
