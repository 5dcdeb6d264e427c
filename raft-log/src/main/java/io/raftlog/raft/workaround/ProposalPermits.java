package io.raftlog.raft.workaround;

import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ResourceSemaphore;

/**
 * A semaphore that limits a leader's pending proposals. Unlike Ratis' semaphore, it allows a permit to be released
 * after closing.
 *
 * <p>Defect: a leader that steps down closes its semaphores, and then fails its pending proposals. If the apply thread
 * removes a pending proposal between these steps, releasing the proposal's permit throws. Neither thread then completes
 * that proposal. Ratis 3.3.1 · Upstream: none found · Test: {@code ProposalPermitsTest}
 *
 * <p>Thread-safe. This wrapper delegates to Ratis' semaphore, so it can be installed while permits are held.
 */
public final class ProposalPermits extends ResourceSemaphore {
    private static final long serialVersionUID = 1;
    private static final String SEMAPHORES = "resources";

    private final ResourceSemaphore permits;

    private ProposalPermits(ResourceSemaphore permits) {
        super(1);
        this.permits = permits;
    }

    /**
     * Wraps the semaphores of the current term. Does nothing if they are already wrapped, or if the replica is not the
     * leader.
     */
    public static void replaceIn(RaftServer.Division division) {
        Optional<Group> limits = limitsOf(division);
        if (limits.isPresent()) {
            List<ProposalPermits> wrapped = ((List<?>) RatisInternals.get(Group.class, limits.get(), SEMAPHORES))
                    .stream()
                            .map(each -> each instanceof ProposalPermits ours
                                    ? ours
                                    : new ProposalPermits((ResourceSemaphore) each))
                            .toList();
            RatisInternals.set(Group.class, limits.get(), SEMAPHORES, wrapped);
        }
    }

    /** Returns the semaphores that limit the leader's pending requests, or empty if the replica is not the leader. */
    static Optional<Group> limitsOf(RaftServer.Division division) {
        Object role = RatisInternals.get(division, "role");
        var leader = (Optional<?>) RatisInternals.query(RatisInternals.method(role.getClass(), "getLeaderState"), role);
        if (leader.isEmpty()) {
            return Optional.empty();
        }
        Object requests = RatisInternals.get(RatisInternals.get(leader.get(), "pendingRequests"), "pendingRequests");
        return Optional.of((Group) RatisInternals.get(requests, "resource"));
    }

    @Override
    public void release(int count) {
        try {
            permits.release(count);
        } catch (IllegalStateException e) {
            // Ignore the failure if the semaphore is being closed. Test for that by a negative number of permits:
            // closing makes the number negative before isClosed() returns true.
            if (permits.availablePermits() >= 0) {
                throw e;
            }
        }
    }

    @Override
    public boolean tryAcquire(int count) {
        return permits.tryAcquire(count);
    }

    @Override
    public int availablePermits() {
        return permits.availablePermits();
    }

    @Override
    public int used() {
        return permits.used();
    }

    @Override
    public void close() {
        permits.close();
    }

    @Override
    public boolean isClosed() {
        return permits.isClosed();
    }

    @Override
    public String toString() {
        return permits.toString();
    }
}
