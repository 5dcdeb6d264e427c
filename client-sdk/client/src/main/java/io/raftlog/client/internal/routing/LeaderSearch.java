package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the leader of one partition. The search follows the newest leader hint. If that node fails, the other replicas
 * are tried in round-robin order, because each of them learns the result of the election.
 *
 * <p>Confined to one sender, fetcher or call.
 */
public final class LeaderSearch {
    private static final int FAILED_LEADER_SKIPS = 12;

    private final PartitionId partition;
    private final LeaderTable leaders;
    private final Supplier<CachedCluster> view;
    private final Backoff searching;
    private final Backoff busy;

    /**
     * The last known leader that failed, or null. A hint that names the same node is trusted only if it has a higher
     * term.
     */
    private @Nullable LeaderHint distrusted;

    private @Nullable NodeAddress next;
    private @Nullable NodeAddress lastFailed;
    private int rotation;
    private int failedSinceDistrusted;

    LeaderSearch(PartitionId partition, LeaderTable leaders, Supplier<CachedCluster> view, RandomGenerator random) {
        this.partition = partition;
        this.leaders = leaders;
        this.view = view;
        this.searching = Backoff.ofSearch(random);
        this.busy = new Backoff(random);
    }

    /** The node to try next; empty if no replica is known. */
    public Optional<NodeAddress> target() {
        Optional<NodeAddress> trusted = trustedLeader();
        if (trusted.isPresent()) {
            return trusted;
        }
        if (next != null) {
            return Optional.of(next);
        }
        List<NodeAddress> replicas = view.get().replicas(partition);
        next = roundRobin(replicas, replica -> !replica.equals(lastFailed) && !isSkipped(replica))
                .or(() -> roundRobin(replicas, replica -> !replica.equals(lastFailed) || replicas.size() == 1))
                .orElse(null);
        return Optional.ofNullable(next);
    }

    private Optional<NodeAddress> roundRobin(List<NodeAddress> replicas, Predicate<NodeAddress> condition) {
        return IntStream.range(0, replicas.size())
                .mapToObj(i -> replicas.get(Math.floorMod(rotation + i, replicas.size())))
                .filter(condition)
                .findFirst();
    }

    /**
     * Returns whether to skip the replica because it is the leader that just failed. The other replicas are tried
     * first, because they learn of a new leader sooner. If no new leader appears, the failed one is retried, because it
     * may have recovered.
     */
    private boolean isSkipped(NodeAddress replica) {
        return distrusted != null
                && distrusted.address().equals(replica)
                && failedSinceDistrusted < FAILED_LEADER_SKIPS;
    }

    /** Returns the known leader if it is a node other than {@code current}. */
    public Optional<NodeAddress> newerThan(NodeAddress current) {
        return trustedLeader().filter(leader -> !leader.equals(current));
    }

    /**
     * Records a failed attempt at the node. Returns how many nanoseconds to wait before trying the next
     * {@link #target}.
     */
    public long failed(NodeAddress node, Optional<LeaderHint> hint) {
        boolean newer = hint.isPresent() && leaders.adopt(partition, hint.get());
        lastFailed = node;
        next = null;
        rotation++;
        Optional<LeaderHint> known = leaders.leader(partition);
        failedSinceDistrusted++;
        if (known.isPresent() && known.get().address().equals(node)) {
            failedSinceDistrusted = known.get().equals(distrusted) ? failedSinceDistrusted : 0;
            distrusted = known.get();
        }
        if (newer && trustedLeader().isPresent()) {
            return 0;
        }
        if (trustedLeader().isEmpty()) {
            next = hint.map(LeaderHint::address)
                    .filter(address -> !address.equals(node))
                    .orElse(null);
        }
        return searching.nextNanos();
    }

    /** Records that the leader is overloaded. Returns the backoff in nanoseconds before the next attempt. */
    public long busy() {
        return busy.nextNanos();
    }

    /** Records that the node has served a request as the leader, and resets the backoff. */
    public void succeeded(NodeAddress node) {
        searching.reset();
        busy.reset();
        lastFailed = null;
        if (distrusted != null && distrusted.address().equals(node)) {
            distrusted = null;
        }
        if (!trustedLeader().equals(Optional.of(node))) {
            next = node;
        }
    }

    private Optional<NodeAddress> trustedLeader() {
        return leaders.leader(partition)
                .filter(leader -> distrusted == null
                        || leader.leaderEpoch() > distrusted.leaderEpoch()
                        || !leader.address().equals(distrusted.address()))
                .map(LeaderHint::address);
    }
}
