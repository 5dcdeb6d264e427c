package io.raftlog.raft.election;

import io.raftlog.raft.ElectionLimit;
import io.raftlog.raft.ElectionTimeoutMargin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Schedules elections in leaderless groups, and limits their concurrency.
 *
 * <p>An election starts after a randomized backoff that avoids split votes (Raft §5.2). The backoff grows with each
 * attempt, because elections may be slow or a majority may be down.
 *
 * <p>After a restart of the whole cluster, every group is leaderless. A thousand concurrent elections would all time
 * out and be retried forever, hence the {@link ElectionLimit}.
 *
 * <p>Pure: the caller passes all input. Confined to one thread.
 */
public final class LeaderlessElections {
    private static final long MIN_BACKOFF_MS = 200;
    private static final long MAX_BACKOFF_MS = 500;
    /** Limits how often the backoff doubles, so the largest backoff is 3 to 8 s. */
    private static final int MAX_DOUBLINGS = 4;
    /** The maximum number of concurrent elections per node. */
    static final int MAX_CONCURRENT_ELECTIONS = ElectionLimit.MAX;

    /**
     * The time after which an election stops counting towards the concurrency limit, because its group probably lacks a
     * quorum.
     */
    private static final long SLOT_TIMEOUT_MS = 2_000;
    /**
     * The delay before the intended leader of a new group starts an election, so that the other members can open the
     * group. The other members wait at least 200 ms before they start an election, so the intended leader is still
     * first.
     */
    private static final long CREATION_DELAY_MS = 100;

    /** How long the other members of a new group wait for its intended leader, which may be slow to open the group. */
    static final long YIELD_MS = 5_000;

    private final RandomGenerator random;
    private final Predicate<UUID> isBusy;
    private final Map<UUID, Attempts> attempts = new HashMap<>();
    private ElectionLimit limit = new ElectionLimit(ElectionLimit.MIN);
    private boolean held;
    private boolean backlog;
    private @Nullable UUID preferred;

    private static final class Attempts {
        private int tries;
        private long backoffMs;
        /** Breaks ties between groups with the same number of attempts. */
        private double tieBreaker;
        /** Whether this node is the group's preferred leader. Any other winner would have to transfer leadership. */
        private boolean preferredLeader;

        /** Whether this is the first attempt of a new group's preferred leader. */
        private boolean leadsFirst;

        /** When this node started the election that is still running; null if there is none. */
        private @Nullable Long startedAtMs;

        /** Records that an election was started. The attempt counts as failed until a leader is known. */
        void started(long nextBackoffMs, double nextTieBreaker, long nowMs) {
            startedAtMs = nowMs;
            tries++;
            backoffMs = nextBackoffMs;
            tieBreaker = nextTieBreaker;
            leadsFirst = false;
        }
    }

    /** @param isBusy whether producers use a group, so that its election is more urgent than those of idle groups */
    LeaderlessElections(RandomGenerator random, Predicate<UUID> isBusy) {
        this.random = random;
        this.isBusy = isBusy;
    }

    /** Exempts this group's elections from the concurrency limit. */
    void prefer(UUID group) {
        preferred = group;
    }

    /** Until {@link #release}, starts only exempt elections while too many groups lack a leader to elect at once. */
    void hold() {
        held = true;
    }

    /** @param preferredHere the groups whose preferred leader is this node. Their elections come first */
    void release(Set<UUID> preferredHere) {
        held = false;
        preferredHere.forEach(group -> attempts(group).preferredLeader = true);
    }

    /**
     * Makes this node start the first election of a new group, because this node is the intended leader. Any other
     * winner would have to transfer leadership afterwards. The group must already be open on this node.
     */
    void leadFirst(UUID group, int members) {
        Attempts attempt = new Attempts();
        // A sole member has no other members to wait for.
        attempt.backoffMs = members == 1 ? 0 : CREATION_DELAY_MS;
        attempt.preferredLeader = true;
        attempt.leadsFirst = true;
        attempts.put(group, attempt);
    }

    /**
     * Delays this node's first election in a new group whose intended leader is another running node. The group must
     * already be open on this node.
     */
    void yieldFirst(UUID group) {
        Attempts attempt = firstAttempt();
        attempt.backoffMs += YIELD_MS;
        attempts.put(group, attempt);
    }

    /**
     * Returns the groups in which to start an election now. Called periodically.
     *
     * @param groups all groups without a leader, and those that have got one since the last call
     */
    List<UUID> decide(List<GroupLeadership> groups, long nowMs) {
        groups.forEach(group -> observeEnd(group, nowMs));
        Set<UUID> leaderless = groups.stream()
                .filter(group -> !group.isLed())
                .map(GroupLeadership::group)
                .collect(Collectors.toSet());
        attempts.keySet().retainAll(leaderless);
        if (leaderless.isEmpty()) {
            // The next burst of elections may meet another load.
            limit = new ElectionLimit(ElectionLimit.MIN);
        }
        long extraMs = ElectionTimeoutMargin.extraMs(leaderless.size());
        long running = groups.stream()
                .filter(group -> group.state() == GroupLeadership.State.ELECTING && group.inRoleMs() < SLOT_TIMEOUT_MS)
                .count();
        backlog = leaderless.size() > MAX_CONCURRENT_ELECTIONS;
        long free = held && backlog ? 0 : limit.get() - running;
        List<UUID> start = new ArrayList<>();
        for (GroupLeadership group : byPriority(groups)) {
            Attempts attempt = attempts(group.group());
            boolean exempt = isExempt(group);
            boolean due = group.inRoleMs() >= attempt.backoffMs + (exempt || attempt.leadsFirst ? 0 : extraMs);
            if (due && (exempt || start.size() < free)) {
                start.add(group.group());
                attempt.started(backoffAfter(attempt.tries + 1), random.nextDouble(), nowMs);
            }
        }
        return start;
    }

    /** Whether more groups lacked a leader in the last call of {@link #decide} than can elect at once. */
    boolean hasBacklog() {
        return backlog;
    }

    private void observeEnd(GroupLeadership group, long nowMs) {
        Attempts attempt = attempts.get(group.group());
        if (attempt != null && attempt.startedAtMs != null && group.state() != GroupLeadership.State.ELECTING) {
            limit.ended(nowMs - attempt.startedAtMs, group.isLed());
            attempt.startedAtMs = null;
        }
    }

    /**
     * Puts the groups with the fewest election attempts first, so that groups without a majority do not starve the
     * others.
     */
    private List<GroupLeadership> byPriority(List<GroupLeadership> groups) {
        // Each rank is read once, because a group may become busy during the sort.
        record Ranked(GroupLeadership group, int rank, Attempts attempt) {}
        return groups.stream()
                .filter(group -> group.state() == GroupLeadership.State.LEADERLESS)
                .map(group -> new Ranked(group, rank(group), attempts(group.group())))
                .sorted(Comparator.comparingInt(Ranked::rank)
                        .thenComparing(ranked -> !ranked.attempt().preferredLeader)
                        .thenComparingDouble(ranked -> ranked.attempt().tieBreaker))
                .map(Ranked::group)
                .toList();
    }

    private int rank(GroupLeadership group) {
        return isExempt(group)
                ? Integer.MIN_VALUE
                : attempts(group.group()).tries - (isBusy.test(group.group()) ? ElectionLimit.BUSY_BONUS : 0);
    }

    private boolean isExempt(GroupLeadership group) {
        return group.group().equals(preferred);
    }

    private Attempts attempts(UUID group) {
        return attempts.computeIfAbsent(group, first -> firstAttempt());
    }

    private Attempts firstAttempt() {
        Attempts attempt = new Attempts();
        attempt.backoffMs = backoffAfter(0);
        attempt.tieBreaker = random.nextDouble();
        return attempt;
    }

    private long backoffAfter(int tries) {
        return random.nextLong(MIN_BACKOFF_MS, MAX_BACKOFF_MS + 1) << Math.min(tries, MAX_DOUBLINGS);
    }
}
