package io.raftlog.raft.workaround;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * The groups that are closed on request. Any other group that closes has failed.
 *
 * <p>Defect: a group that failed is closed without a notice.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code UnexpectedCloseTest}
 *
 * <p>Thread-safe.
 */
public final class ExpectedCloses {
    private final Set<UUID> groups = ConcurrentHashMap.newKeySet();
    /** Groups whose files are deleted as well. */
    private final Set<UUID> deleted = ConcurrentHashMap.newKeySet();

    private volatile boolean all;

    public void expect(UUID groupId) {
        groups.add(groupId);
    }

    /** The group is about to be closed and deleted. */
    public void expectDeletion(UUID groupId) {
        deleted.add(groupId);
        groups.add(groupId);
    }

    /** The group must stay open from now on, unless the whole server closes. */
    public void cancelExpectation(UUID groupId) {
        groups.remove(groupId);
        deleted.remove(groupId);
    }

    /** The server is about to close. */
    public void expectAll() {
        all = true;
    }

    public boolean expectsAll() {
        return all;
    }

    public boolean expects(UUID groupId) {
        return all || groups.contains(groupId);
    }

    /** Whether any group that matches the predicate is being deleted: a failed write to such a group loses nothing. */
    boolean expectsDeletionOf(Predicate<UUID> group) {
        return deleted.stream().anyMatch(group);
    }
}
