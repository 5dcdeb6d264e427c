package io.raftlog.client.internal.group;

import java.util.concurrent.CompletableFuture;

/**
 * The part of a group session that is needed to commit offsets.
 *
 * <p>Thread-safe.
 */
public interface Membership {
    /** The member's id and current epoch. */
    MemberIdentity identity();

    /** Whether the member was in the group at its last heartbeat. */
    boolean isMember();

    /**
     * Sends a full heartbeat immediately. When the future completes, either {@link #identity} is up to date or an
     * assignment change is pending.
     */
    CompletableFuture<Void> confirm();
}
