package io.raftlog.broker.cluster.leadership;

import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership of all groups that this node leads to caught-up followers, when the node is about to stop or
 * refuses new records.
 *
 * <p>Confined to one thread.
 */
public final class LeadershipHandover {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipHandover.class);
    /** The number of concurrent leadership transfers is limited, because each one causes an election. */
    static final int MAX_CONCURRENT_TRANSFERS = 8;

    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(1);

    private record Transfer(UUID group, int successor) {}

    private final RaftGroups groups;
    private final Duration contactTimeout;
    private final IntPredicate mayLead;
    /**
     * The transfers attempted so far. A transfer is never retried, because a retry would not help: if this node still
     * leads the group afterwards, the successor has either failed, or returned the leadership because it is stopping
     * too.
     */
    private final Set<Transfer> tried = new HashSet<>();

    /**
     * @param contactTimeout a follower counts as alive if it responded within this time
     * @param mayLead tests whether a node is eligible for leadership
     */
    public LeadershipHandover(RaftGroups groups, Duration contactTimeout, IntPredicate mayLead) {
        this.groups = groups;
        this.contactTimeout = contactTimeout;
        this.mayLead = mayLead;
    }

    /** Calls {@link #handOver} for a node that is stopping, and logs how many groups the node still leads. */
    public void handOverBeforeStop(Duration timeout) throws InterruptedException {
        int handedOver = handOver(timeout);
        long remaining = groups.open().stream()
                .filter(group ->
                        groups.status(group).filter(RaftGroupStatus::leader).isPresent())
                .count();
        if (remaining > 0) {
            LOG.warn("handed over {} groups; {} are still led here: they will need an election", handedOver, remaining);
        } else if (handedOver > 0) {
            LOG.info("handed over {} groups", handedOver);
        }
    }

    /**
     * Transfers leadership until no group led by this node has an eligible successor, or until the timeout expires.
     *
     * @return how many groups were handed over
     */
    int handOver(Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        int handedOver = 0;
        List<Transfer> transfers = transfers();
        while (!transfers.isEmpty() && System.nanoTime() < deadlineNanos) {
            for (int i = 0; i < transfers.size() && System.nanoTime() < deadlineNanos; i += MAX_CONCURRENT_TRANSFERS) {
                // A successor may have failed since the transfers were planned.
                List<Transfer> batch =
                        transfers.subList(i, Math.min(i + MAX_CONCURRENT_TRANSFERS, transfers.size())).stream()
                                .filter(transfer -> mayLead.test(transfer.successor()))
                                .toList();
                handedOver += run(batch, deadlineNanos);
            }
            transfers = transfers();
        }
        return handedOver;
    }

    private List<Transfer> transfers() {
        List<Transfer> transfers = new ArrayList<>();
        for (UUID group : groups.open()) {
            List<Transfer> possible = groups.status(group)
                    .filter(RaftGroupStatus::leader)
                    .map(status -> TransferTargets.caughtUp(status, contactTimeout)
                            .filter(follower -> mayLead.test(follower.nodeId()))
                            .map(follower -> new Transfer(group, follower.nodeId()))
                            .filter(transfer -> !tried.contains(transfer))
                            .toList())
                    .orElse(List.of());
            if (!possible.isEmpty()) {
                // Round-robin, so that the groups are spread over the successors.
                transfers.add(possible.get(transfers.size() % possible.size()));
            }
        }
        return transfers;
    }

    /** Runs the transfers concurrently, and returns how many succeeded. */
    private int run(List<Transfer> transfers, long deadlineNanos) throws InterruptedException {
        long timeout = Math.max(1, Math.min(TRANSFER_TIMEOUT.toNanos(), deadlineNanos - System.nanoTime()));
        List<CompletableFuture<Boolean>> running = transfers.stream()
                .map(transfer ->
                        groups.transferLeadership(transfer.group(), transfer.successor(), Duration.ofNanos(timeout)))
                .toList();
        int succeeded = 0;
        for (int i = 0; i < transfers.size(); i++) {
            tried.add(transfers.get(i));
            succeeded += succeeded(running.get(i), timeout) ? 1 : 0;
        }
        return succeeded;
    }

    private static boolean succeeded(CompletableFuture<Boolean> transfer, long timeoutNanos)
            throws InterruptedException {
        try {
            return transfer.get(timeoutNanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("a leadership transfer failed", e);
            return false;
        }
    }
}
