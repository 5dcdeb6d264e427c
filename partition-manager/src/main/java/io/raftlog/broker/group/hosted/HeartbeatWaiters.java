package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The long polls of members that wait for a change of their assignment. They only reduce latency: a member that is not
 * woken learns of the change with its next regular heartbeat.
 *
 * <p>Thread-safe.
 */
final class HeartbeatWaiters {
    private final Map<MemberKey, CompletableFuture<Boolean>> waiting = new ConcurrentHashMap<>();

    /**
     * Completes with true when the member's assignment changes, and with false if the member starts another long poll
     * or the coordinator stops.
     */
    CompletableFuture<Boolean> await(MemberKey member) {
        var changed = new CompletableFuture<Boolean>();
        CompletableFuture<Boolean> previous = waiting.put(member, changed);
        if (previous != null) {
            previous.complete(false);
        }
        changed.whenComplete((result, failure) -> waiting.remove(member, changed));
        return changed;
    }

    /** Returns whether the member was waiting. */
    boolean wake(MemberKey member) {
        CompletableFuture<Boolean> changed = waiting.get(member);
        return changed != null && changed.complete(true);
    }

    void close() {
        List.copyOf(waiting.values()).forEach(changed -> changed.complete(false));
    }
}
