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
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership of all groups that this node leads to caught-up followers, when the node is about to stop or cannot lead.
 *
 * <p>Confined to one thread.
 */
public final class LeadershipHandover {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipHandover.class);
    /** The number of concurrent leadership transfers is limited, because each one causes an election. */
    static final int MAX_CONCURRENT_TRANSFERS = 8;

    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(1);

    /** The timeout of a transfer grows by this many round trips, because the successor catches up and is then elected. */
    private static final int ROUND_TRIPS_PER_TRANSFER = 6;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private record Transfer(UUID group, int successor) {}

    private final RaftGroups groups;
    private final Duration contactTimeout;
    private final IntPredicate mayLead;
    private final LongSupplier roundTripMs;
    /**
     * The transfers attempted so far. A transfer is never retried, because a retry would not help: if this node still
     * leads the group afterwards, the successor has either failed, or returned the leadership because it is stopping
     * too.
     */
    private final Set<Transfer> tried = new HashSet<>();

    /** Whether the node is about to stop. It then awaits each election, which may need its vote. */
    private boolean stopping;

    /**
     * @param contactTimeout a follower counts as alive if it responded within this time
     * @param mayLead tests whether a node is eligible for leadership
     * @param roundTripMs the round-trip time to the nearest majority
     */
    public LeadershipHandover(
            RaftGroups groups, Duration contactTimeout, IntPredicate mayLead, LongSupplier roundTripMs) {
        this.groups = groups;
        this.contactTimeout = contactTimeout;
        this.mayLead = mayLead;
        this.roundTripMs = roundTripMs;
    }

    /** Calls {@link #handOverAll} for a node that is stopping, and logs how many groups the node still leads. */
    public void handOverBeforeStop(Duration timeout) throws InterruptedException {
        stopping = true;
        int handedOver = handOverAll(timeout);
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
     * Transfers all groups of a node that cannot lead. A damaged replica is the last choice, but it still takes writes. In an outage of
     * the bucket, all replicas of a tiered partition count as damaged.
     *
     * @return how many groups were handed over before the timeout
     */
    int handOverAll(Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        return handOver(groups::open, this::isToIntactReplica, deadlineNanos)
                + handOver(groups::open, transfer -> true, deadlineNanos);
    }

    /**
     * Transfers groups that another replica may serve better. A damaged one would only hand them back.
     *
     * @return how many groups were handed over before the timeout
     */
    int handOver(Supplier<Set<UUID>> unwanted, Duration timeout) throws InterruptedException {
        return handOver(unwanted, this::isToIntactReplica, System.nanoTime() + timeout.toNanos());
    }

    private boolean isToIntactReplica(Transfer transfer) {
        return !groups.isDamagedOn(transfer.group(), transfer.successor());
    }

    /** Continues until none of the candidates that this node leads has an allowed transfer left. */
    private int handOver(Supplier<Set<UUID>> candidates, Predicate<Transfer> allowed, long deadlineNanos)
            throws InterruptedException {
        int handedOver = 0;
        List<Transfer> transfers = transfers(candidates.get(), allowed);
        while (!transfers.isEmpty() && System.nanoTime() < deadlineNanos) {
            for (int i = 0; i < transfers.size() && System.nanoTime() < deadlineNanos; i += MAX_CONCURRENT_TRANSFERS) {
                // A successor may have failed since the transfers were planned.
                List<Transfer> batch =
                        transfers.subList(i, Math.min(i + MAX_CONCURRENT_TRANSFERS, transfers.size())).stream()
                                .filter(transfer -> mayLead.test(transfer.successor()))
                                .toList();
                handedOver += run(batch, deadlineNanos);
            }
            transfers = transfers(candidates.get(), allowed);
        }
        return handedOver;
    }

    private List<Transfer> transfers(Set<UUID> candidates, Predicate<Transfer> allowed) {
        List<Transfer> transfers = new ArrayList<>();
        for (UUID group : candidates) {
            List<Transfer> possible = groups.status(group)
                    .filter(RaftGroupStatus::leader)
                    .map(status -> TransferTargets.caughtUp(status, contactTimeout)
                            .filter(follower -> mayLead.test(follower.nodeId()))
                            .map(follower -> new Transfer(group, follower.nodeId()))
                            .filter(transfer -> !tried.contains(transfer) && allowed.test(transfer))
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
        Duration needed = TRANSFER_TIMEOUT.plusMillis(ROUND_TRIPS_PER_TRANSFER * roundTripMs.getAsLong());
        long timeout = Math.max(1, Math.min(needed.toNanos(), deadlineNanos - System.nanoTime()));
        List<CompletableFuture<Boolean>> running = transfers.stream()
                .map(transfer ->
                        groups.transferLeadership(transfer.group(), transfer.successor(), Duration.ofNanos(timeout)))
                .toList();
        int succeeded = 0;
        for (int i = 0; i < transfers.size(); i++) {
            tried.add(transfers.get(i));
            succeeded += succeeded(transfers.get(i).group(), running.get(i), System.nanoTime() + timeout) ? 1 : 0;
        }
        return succeeded;
    }

    /** A node with a slow disk steps down at once, but completes the transfer only after it has forced the new term. */
    private boolean succeeded(UUID group, CompletableFuture<Boolean> transfer, long deadlineNanos)
            throws InterruptedException {
        while (System.nanoTime() - deadlineNanos < 0) {
            try {
                return transfer.get(POLL_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException pending) {
                if (!stopping
                        && groups.status(group).filter(RaftGroupStatus::leader).isEmpty()) {
                    return true;
                }
            } catch (ExecutionException e) {
                LOG.debug("a leadership transfer failed", e);
                return false;
            }
        }
        return false;
    }
}
