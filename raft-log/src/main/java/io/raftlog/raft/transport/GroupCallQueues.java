package io.raftlog.raft.transport;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Handles calls of one kind in order for each group. Calls that may block run on other threads, so that groups do not
 * delay each other.
 *
 * <p>The order matters because Ratis 3.3.0 checks the term of an append under a lock, but writes to its log without it.
 * If appends of an old and a new leader arrive at the same time over their connections, the old one could be written
 * last and remove the new leader's entries. Snapshot installations write the file with the group's members, also
 * without a lock.
 *
 * <p>If a candidate receives an append from a leader, it waits for its own election to stop, and the election waits for
 * the replies of other nodes. If the thread that reads a connection waited like this, those replies would queue behind
 * it. Two nodes with many groups could then block each other's elections forever.
 *
 * <p>Thread-safe.
 */
final class GroupCallQueues {
    private final Executor executor;
    /**
     * The last unfinished call of each group. It counts as finished once it is queued in Ratis, even before its reply.
     */
    private final Map<RaftGroupId, CompletableFuture<?>> last = new ConcurrentHashMap<>();

    GroupCallQueues(Executor executor) {
        this.executor = executor;
    }

    /**
     * Runs the call on this thread if no other call of the group is running or waiting; otherwise like {@link #add}.
     *
     * @param call must not block; may fail
     */
    <T> CompletableFuture<T> runOrEnqueue(RaftGroupId group, Supplier<CompletableFuture<T>> call) {
        CompletableFuture<?> handled = new CompletableFuture<>();
        if (last.putIfAbsent(group, handled) != null) {
            return add(group, call);
        }
        try {
            return call.get();
        } finally {
            last.remove(group, handled);
            handled.complete(null);
        }
    }

    /**
     * @param call runs once the group's earlier calls have returned; may fail
     * @return the result of the call's own future
     */
    <T> CompletableFuture<T> add(RaftGroupId group, Supplier<CompletableFuture<T>> call) {
        CompletableFuture<CompletableFuture<T>> handled = new CompletableFuture<>();
        CompletableFuture<?> before = last.put(group, handled);
        CompletableFuture<?> previous = before == null ? CompletableFuture.completedFuture(null) : before;
        previous.handleAsync((result, failure) -> call.get(), executor).whenComplete((reply, failure) -> {
            last.remove(group, handled);
            if (failure == null) {
                handled.complete(reply);
            } else {
                handled.completeExceptionally(failure);
            }
        });
        return handled.thenCompose(reply -> reply);
    }
}
