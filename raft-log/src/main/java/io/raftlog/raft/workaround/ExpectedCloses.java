package io.raftlog.raft.workaround;

import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Tracks the groups that are being closed deliberately, so that any other close can be treated as a failure.
 *
 * <p>Defect: Ratis closes a failed group without any notification.
 * Ratis 3.3.1 · Upstream: RATIS-2645 reports each close, but not its cause · Test: {@code UnexpectedCloseTest}
 *
 * <p>Thread-safe.
 */
public final class ExpectedCloses {
    /**
     * The maximum number of deleted groups to remember. The oldest group is evicted first, long after its last
     * callbacks have ended.
     */
    static final int MAX_DELETED = 4_096;

    private final Set<UUID> groups = ConcurrentHashMap.newKeySet();
    /** The groups that are being deleted, not just closed, oldest first. */
    private final Queue<UUID> deleted = new ConcurrentLinkedQueue<>();

    private volatile boolean all;

    public void expect(UUID groupId) {
        groups.add(groupId);
    }

    /** Records that the group is about to be closed and deleted. */
    public void expectDeletion(UUID groupId) {
        deleted.add(groupId);
        groups.add(groupId);
        if (deleted.size() > MAX_DELETED) {
            groups.remove(deleted.remove());
        }
    }

    /**
     * Stops expecting the group to close. A later close of the group counts as a failure unless the whole server
     * closes.
     */
    public void cancelExpectation(UUID groupId) {
        groups.remove(groupId);
        deleted.removeIf(groupId::equals);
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

    public boolean expectsDeletion(UUID groupId) {
        return deleted.contains(groupId);
    }
}
