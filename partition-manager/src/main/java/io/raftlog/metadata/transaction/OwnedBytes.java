package io.raftlog.metadata.transaction;

import io.raftlog.budget.UserShare;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A number of heap bytes, and each owner's part of it.
 *
 * <p>Changed by the apply thread of the metadata group alone; any thread may read.
 */
public final class OwnedBytes {
    private final AtomicLong total = new AtomicLong();
    private final Map<String, Long> byOwner = new ConcurrentHashMap<>();

    void add(String owner, long bytes) {
        total.addAndGet(bytes);
        byOwner.merge(owner, bytes, (held, added) -> held + added == 0 ? null : held + added);
    }

    /** An unmodifiable view of each owner's part. */
    public Map<String, Long> byOwner() {
        return Collections.unmodifiableMap(byOwner);
    }

    public long total() {
        return total.get();
    }

    /** Whether an owner has reached its share of a limit. Never true for {@link UserShare#NO_OWNER}. */
    public boolean hasReachedShare(String owner, long limit) {
        return !owner.equals(UserShare.NO_OWNER)
                && UserShare.room(limit, total.get(), byOwner.getOrDefault(owner, 0L)) == 0;
    }
}
