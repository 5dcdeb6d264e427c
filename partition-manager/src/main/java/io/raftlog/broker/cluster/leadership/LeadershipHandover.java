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
 * Transfers everything that this node leads to caught-up followers: before it stops, or because it refuses new records.
 *
 * <p>Confined to one thread.
 */
public final class LeadershipHandover {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipHandover.class);
    /** At a time: each costs an election. */
    private static final int TRANSFERS = 8;

    private static final Duration ONE_TRANSFER = Duration.ofSeconds(1);

    private record Transfer(UUID group, int successor) {}

    private final RaftGroups groups;
    private final Duration heardWithin;
    private final IntPredicate mayLead;
    /** Transfers are not tried twice: the successor failed, or it is stopping as well and returned the leadership. */
    private final Set<Transfer> tried = new HashSet<>();

    /**
     * @param heardWithin a follower counts as alive if it answered within this time
     * @param mayLead nodes that can serve as leader
     */
    public LeadershipHandover(RaftGroups groups, Duration heardWithin, IntPredicate mayLead) {
        this.groups = groups;
        this.heardWithin = heardWithin;
        this.mayLead = mayLead;
    }

    /** As {@link #handOver}, for a node that stops. */
    public void handOverForGood(Duration within) throws InterruptedException {
        int handedOver = handOver(within);
        long left = groups.open().stream()
                .filter(group ->
                        groups.status(group).filter(RaftGroupStatus::leader).isPresent())
                .count();
        if (left > 0) {
            LOG.warn("handed over {} groups; {} are still led here: they will need an election", handedOver, left);
        } else if (handedOver > 0) {
            LOG.info("handed over {} groups", handedOver);
        }
    }

    /**
     * Returns once this node leads nothing that another node could lead, or after the timeout.
     *
     * @return how many groups were handed over
     */
    int handOver(Duration within) throws InterruptedException {
        long end = System.nanoTime() + within.toNanos();
        int handedOver = 0;
        List<Transfer> transfers = transfers();
        while (!transfers.isEmpty() && System.nanoTime() < end) {
            handedOver += run(transfers.subList(0, Math.min(TRANSFERS, transfers.size())), end);
            transfers = transfers();
        }
        return handedOver;
    }

    private List<Transfer> transfers() {
        List<Transfer> transfers = new ArrayList<>();
        for (UUID group : groups.open()) {
            List<Transfer> possible = groups.status(group)
                    .filter(RaftGroupStatus::leader)
                    .map(status -> TransferTargets.caughtUp(status, heardWithin)
                            .filter(follower -> mayLead.test(follower.nodeId()))
                            .map(follower -> new Transfer(group, follower.nodeId()))
                            .filter(transfer -> !tried.contains(transfer))
                            .toList())
                    .orElse(List.of());
            if (!possible.isEmpty()) {
                // In turn, so that the groups are spread over the successors.
                transfers.add(possible.get(transfers.size() % possible.size()));
            }
        }
        return transfers;
    }

    /** How many succeeded. */
    private int run(List<Transfer> transfers, long end) throws InterruptedException {
        long timeout = Math.max(1, Math.min(ONE_TRANSFER.toNanos(), end - System.nanoTime()));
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
