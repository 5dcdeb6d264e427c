package io.raftlog.raft.transport;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Executes incoming appends and snapshot installations sequentially for each Raft group. Calls that may block run on other threads, so
 * that groups do not delay each other.
 *
 * <p>The order matters because an append is validated against the entries of those before it, and a snapshot
 * installation against the appends in flight.
 *
 * <p>An append can block. In Ratis, a candidate that receives one waits for its own election to stop, and the election waits for
 * the replies of other nodes. If a connection's reader thread blocked on such an append, it could not read the vote
 * requests behind it. Two nodes with many groups could then block each other's elections forever.
 *
 * <p>Thread-safe.
 */
final class GroupCallQueues {
    private final Executor executor;
    /**
     * The last pending call of each group. A call stops being pending once Ratis has queued it, which may be before its
     * reply is ready.
     */
    private final Map<RaftGroupId, CompletableFuture<?>> last = new ConcurrentHashMap<>();

    GroupCallQueues(Executor executor) {
        this.executor = executor;
    }

    /**
     * Runs the call on the current thread if the group has no pending call, and otherwise queues it with {@link #add}.
     *
     * @param call the call to run, which must not block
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
     * @param call the call to run on the executor after the group's earlier calls have returned
     * @return a future that completes with the result of the call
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
