package io.raftlog.raft;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Halts this node when it can no longer keep its guarantees.
 *
 * <p>Ratis itself logs a failed apply and skips the entry, and keeps a group running whose disk failed. Halting is
 * safer, because a replica with diverged state could serve wrong data.
 */
@FunctionalInterface
public interface FailStop {
    /** Exit status of a node that halted itself ({@code EX_SOFTWARE}). */
    int EXIT_STATUS = 70;

    /** Does not return normally. May be called from any thread, more than once. */
    void halt(String reason, Throwable cause);

    /** Like {@link #halt(String, Throwable)}, for a problem with one Raft group. */
    default void halt(@Nullable UUID group, String reason, Throwable cause) {
        halt(group == null ? reason : reason + " in group " + group, cause);
    }
}
