package io.raftlog.client.internal;

import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.MemberIdentity;
import io.raftlog.client.internal.group.Membership;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientTimer;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Commits the offsets of a group member, one request at a time.
 *
 * <p>Thread-safe.
 */
final class GroupCommits implements OffsetCommits {
    private static final int MAX_STALE_EPOCH_ATTEMPTS = 5;
    private static final int MAX_RETRIABLE_ATTEMPTS = 50;
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);

    private final CoordinatorClient coordinator;
    private final Membership membership;
    private final Predicate<OwnedPartition> stillHeld;
    private final Duration timeout;
    private final ClientTimer timer;
    private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

    /**
     * Creates the committer of a member.
     *
     * @param stillHeld tests whether the member has owned a partition without interruption; called from any thread
     * @param timeout how long a commit is retried
     */
    GroupCommits(
            CoordinatorClient coordinator,
            Membership membership,
            Predicate<OwnedPartition> stillHeld,
            Duration timeout,
            ClientTimer timer) {
        this.coordinator = coordinator;
        this.membership = membership;
        this.stillHeld = stillHeld;
        this.timeout = timeout;
        this.timer = timer;
    }

    /** If some partitions are refused, the offsets of the others are still committed. */
    @Override
    public CompletableFuture<Void> commit(Map<OwnedPartition, Long> offsets, boolean rewind) {
        return commit(offsets, (identity, byId) -> coordinator.commit(identity, byId, rewind));
    }

    /**
     * Commits the offsets only if the member has owned all their partitions without interruption. A member that loses a
     * partition discards its uncommitted output, and rereads the records if it regains the partition. Committing
     * offsets from before the loss would skip those records. Committing a transaction from before the loss would
     * duplicate their output.
     *
     * @param transaction the transaction to commit atomically with the offsets; null if the records have no output
     */
    CompletableFuture<Void> commitIfStillHeld(
            Map<OwnedPartition, Long> offsets, @Nullable ProducerIdentity transaction) {
        return commit(offsets, (identity, byId) -> {
            if (!offsets.keySet().stream().allMatch(stillHeld)) {
                return CompletableFuture.failedFuture(new CallFailedException(
                        Failure.of(ErrorCode.PARTITION_NOT_OWNED, "the member has lost some of " + offsets.keySet())));
            }
            return transaction == null
                    ? coordinator.commit(identity, byId, false)
                    : coordinator.commit(identity, byId, transaction).thenApply(done -> Map.of());
        });
    }

    private synchronized CompletableFuture<Void> commit(Map<OwnedPartition, Long> offsets, Request request) {
        if (offsets.isEmpty()) {
            return last.handle((done, thrown) -> null);
        }
        Map<OwnedPartition, Long> copy = Map.copyOf(offsets);
        CompletableFuture<Void> committed =
                last.handle((done, thrown) -> null).thenCompose(nothing -> new Commit(request).attempt(copy, 1));
        last = committed;
        return committed;
    }

    /** See {@link CoordinatorClient#begin}. */
    CompletableFuture<ProducerIdentity> begin(Collection<PartitionId> partitions, Duration timeout) {
        return coordinator.begin(membership.identity(), partitions, timeout);
    }

    /** See {@link CoordinatorClient#abort}. */
    CompletableFuture<Void> abort(ProducerIdentity transaction) {
        return coordinator.abort(transaction);
    }

    /**
     * Fetches the committed offsets of the given partitions, omitting those that the member no longer owns. A partition
     * without a committed offset maps to 0.
     */
    CompletableFuture<Map<OwnedPartition, Long>> committed(Collection<OwnedPartition> partitions) {
        // Read the identity before checking ownership. A fenced member gets a new epoch only after it has released its
        // lost partitions. So if the identity has the new epoch, the check below excludes those partitions.
        MemberIdentity identity = membership.identity();
        Map<PartitionId, OwnedPartition> owned = new HashMap<>();
        partitions.stream().filter(stillHeld).forEach(partition -> owned.put(partition.id(), partition));
        return coordinator.committed(identity, owned.keySet()).thenApply(found -> {
            Map<OwnedPartition, Long> offsets = new HashMap<>();
            found.forEach((id, committed) -> {
                OwnedPartition partition = owned.get(id);
                if (partition != null) {
                    offsets.put(partition, committed.offset().orElse(0L));
                }
            });
            return offsets;
        });
    }

    /** Sends one commit attempt, and completes with the failures of the refused partitions. */
    private interface Request {
        CompletableFuture<Map<PartitionId, Failure>> send(MemberIdentity identity, Map<PartitionId, Long> offsets);
    }

    /** One commit, with its retries. */
    private final class Commit {
        private final Request request;
        private final long deadlineNanos = timer.clock().nanoTime() + timeout.toNanos();
        /** Whether an earlier attempt may have committed the offsets that remain to be retried. */
        private volatile boolean inDoubt;

        Commit(Request request) {
            this.request = request;
        }

        CompletableFuture<Void> attempt(Map<OwnedPartition, Long> offsets, int attempt) {
            Map<PartitionId, Long> byId = new HashMap<>();
            offsets.forEach((partition, offset) -> byId.put(partition.id(), offset));
            return request.send(membership.identity(), byId)
                    .handle((refused, thrown) -> {
                        if (thrown == null) {
                            return onResponse(offsets, refused, attempt);
                        }
                        Failure failure = combined(CallFailedException.failureOf(thrown));
                        if (failure.code() == ErrorCode.STALE_MEMBER_EPOCH
                                && mayRetry(attempt, MAX_STALE_EPOCH_ATTEMPTS)
                                && offsets.keySet().stream().allMatch(stillHeld)) {
                            return retryWithNewEpoch(offsets, attempt, failure);
                        }
                        return CompletableFuture.<Void>failedFuture(new CallFailedException(failure));
                    })
                    .thenCompose(result -> result);
        }

        /**
         * Refreshes the member epoch and retries. The epoch changes with every rebalance, so a stale epoch does not
         * prove that the member is fenced.
         */
        private CompletableFuture<Void> retryWithNewEpoch(
                Map<OwnedPartition, Long> offsets, int attempt, Failure failure) {
            return membership
                    .confirm()
                    .thenCompose(known ->
                            membership.isMember() && offsets.keySet().stream().allMatch(stillHeld)
                                    ? attempt(offsets, attempt + 1)
                                    : CompletableFuture.failedFuture(new CallFailedException(failure)));
        }

        private CompletableFuture<Void> onResponse(
                Map<OwnedPartition, Long> offsets, Map<PartitionId, Failure> refused, int attempt) {
            Map<OwnedPartition, Long> remaining = new HashMap<>();
            offsets.forEach((partition, offset) -> {
                if (refused.containsKey(partition.id())) {
                    remaining.put(partition, offset);
                } else {
                    partition.committed(offset);
                }
            });
            if (refused.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            Failure first = combined(refused.values().stream()
                    .filter(each -> !each.code().retriable())
                    .findFirst()
                    .orElseGet(() -> refused.values().iterator().next()));
            if (first.code() == ErrorCode.PARTITION_NOT_OWNED
                    && offsets.keySet().stream().anyMatch(stillHeld)) {
                // The member's assignment is out of date. A full heartbeat fetches the current one.
                membership.confirm();
            }
            // A refusal can be transient: the coordinator asks the partition's leader to validate an offset, and there
            // is no leader during an election.
            if (first.code().retriable() && mayRetry(attempt, MAX_RETRIABLE_ATTEMPTS)) {
                CompletableFuture<Void> backoff = new CompletableFuture<>();
                timer.later(
                        RETRY_BACKOFF,
                        () -> backoff.complete(null),
                        () -> backoff.completeExceptionally(new CallFailedException(first)));
                return backoff.thenCompose(elapsed -> attempt(remaining, attempt + 1));
            }
            return CompletableFuture.failedFuture(new CallFailedException(first));
        }

        private Failure combined(Failure last) {
            inDoubt = inDoubt || !last.definite();
            return inDoubt ? last.unknown() : last;
        }

        private boolean mayRetry(int attempt, int maxAttempts) {
            return attempt < maxAttempts && deadlineNanos - timer.clock().nanoTime() > 0;
        }
    }
}
