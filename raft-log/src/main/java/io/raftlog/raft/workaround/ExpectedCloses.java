package io.raftlog.raft.workaround;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Tracks the groups that are being closed deliberately, so that any other close can be treated as a failure.
 *
 * <p>Defect: Ratis closes a failed group without any notification.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code UnexpectedCloseTest}
 *
 * <p>Thread-safe.
 */
public final class ExpectedCloses {
    private final Set<UUID> groups = ConcurrentHashMap.newKeySet();
    /** The groups that are being deleted, not just closed. */
    private final Set<UUID> deleted = ConcurrentHashMap.newKeySet();

    private volatile boolean all;

    public void expect(UUID groupId) {
        groups.add(groupId);
    }

    /** Records that the group is about to be closed and deleted. */
    public void expectDeletion(UUID groupId) {
        deleted.add(groupId);
        groups.add(groupId);
    }

    /**
     * Withdraws the expectation, so that a later close of the group counts as a failure unless the whole server closes.
     */
    public void cancelExpectation(UUID groupId) {
        groups.remove(groupId);
        deleted.remove(groupId);
    }

    /** Records that the whole server is about to close. */
    public void expectAll() {
        all = true;
    }

    public boolean expectsAll() {
        return all;
    }

    public boolean expects(UUID groupId) {
        return all || groups.contains(groupId);
    }

    /** Whether any group that matches the predicate is being deleted. A failed write to such a group is harmless. */
    boolean expectsDeletionOf(Predicate<UUID> group) {
        return deleted.stream().anyMatch(group);
    }
}
