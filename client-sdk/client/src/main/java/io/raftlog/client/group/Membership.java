package io.raftlog.client.group;

import java.util.concurrent.CompletableFuture;

/**
 * What offset commits need to know about a group member.
 *
 * <p>Thread-safe.
 */
public interface Membership {
    /** The member's id and current epoch. */
    MemberIdentity identity();

    /** Whether the member was in the group at its last heartbeat. */
    boolean isMember();

    /**
     * Sends a full heartbeat now. When the future completes, {@link #identity} is up to date, or an assignment change
     * is pending.
     */
    CompletableFuture<Void> confirm();
}
