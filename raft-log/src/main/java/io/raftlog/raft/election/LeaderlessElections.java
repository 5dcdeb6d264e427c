package io.raftlog.raft.election;

import io.raftlog.raft.ElectionTimeoutMargin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Schedules elections in leaderless groups, and limits their concurrency.
 *
 * <p>When a node starts with few groups, Ratis tries one quick election in each. If that fails, because of a split vote
 * or a voter that was not ready, Ratis waits for the full election timeout. That wait is needless, because there is no
 * leader whose failure must be detected. This class retries sooner, with a randomized backoff that avoids split votes
 * (Raft §5.2). The backoff grows with each attempt, because elections may be slow or a majority may be down.
 *
 * <p>After a restart of the whole cluster, every group is leaderless. A thousand concurrent elections would all time
 * out and be retried forever, hence the concurrency limit.
 *
 * <p>Pure: the caller passes all input. Confined to one thread.
 */
public final class LeaderlessElections {
    private static final long MIN_BACKOFF_MS = 200;
    private static final long MAX_BACKOFF_MS = 500;
    /** Limits how often the backoff doubles, so the largest backoff is 3 to 8 s. */
    private static final int MAX_DOUBLINGS = 4;
    /**
     * The maximum number of concurrent elections per node. This many elections finish within the election timeout even
     * if three nodes share two cores.
     */
    public static final int MAX_CONCURRENT_ELECTIONS = 16;
    /**
     * The time after which an election stops counting towards the concurrency limit, because its group probably lacks a
     * quorum.
     */
    private static final long SLOT_TIMEOUT_MS = 2_000;
    /** The delay before the first attempt after a group is opened. By then Ratis has made its own first attempt. */
    private static final long START_DELAY_MS = 500;
    /**
     * The delay before the intended leader of a new group starts an election, so that the other members can open the
     * group. The other members wait at least 200 ms longer before they start an election, so the intended leader is
     * still first.
     */
    private static final long CREATION_DELAY_MS = 100;

    /** How long the other members of a new group wait for its intended leader, which may be slow to open the group. */
    static final long YIELD_MS = 5_000;

    private final RandomGenerator random;
    private final Map<UUID, Attempts> attempts = new HashMap<>();
    private @Nullable UUID preferred;

    private static final class Attempts {
        private int tries;
        private long backoffMs;
        /** Breaks ties between groups with the same number of attempts. */
        private double tieBreaker;
        /** Whether this node was chosen as the first leader. */
        private boolean intendedLeader;
        /** Whether this node delays its first election, because another node is the new group's intended leader. */
        private boolean yields;

        void succeeded(long nextBackoffMs) {
            tries = 0;
            backoffMs = nextBackoffMs;
            intendedLeader = false;
            yields = false;
        }

        /** Records that an election was started. The attempt counts as failed until a leader is known. */
        void failed(long nextBackoffMs, double nextTieBreaker) {
            tries++;
            backoffMs = nextBackoffMs;
            tieBreaker = nextTieBreaker;
            intendedLeader = false;
            yields = false;
        }
    }

    LeaderlessElections(RandomGenerator random) {
        this.random = random;
    }

    /**
     * @param start the groups in which to start an election now
     * @param postpone the groups whose election timer must be reset
     */
    record Decision(List<UUID> start, List<UUID> postpone) {}

    /** Exempts this group's elections from the concurrency limit. */
    void prefer(UUID group) {
        preferred = group;
    }

    /**
     * Makes this node start the first election of a new group, because this node is the intended leader. Any other
     * winner would have to transfer leadership afterwards. The group must already be open on this node.
     */
    void leadFirst(UUID group, int members) {
        Attempts attempt = new Attempts();
        attempt.backoffMs = creationDelayMs(members);
        attempt.intendedLeader = true;
        attempts.put(group, attempt);
    }

    /** The delay before {@link #leadFirst} takes effect. A sole member has no other members to wait for. */
    static long creationDelayMs(int members) {
        return members == 1 ? 0 : CREATION_DELAY_MS;
    }

    /**
     * Delays this node's first election in a new group whose intended leader is another running node. The group must
     * already be open on this node.
     */
    void yieldFirst(UUID group) {
        Attempts attempt = firstAttempt();
        attempt.backoffMs += YIELD_MS;
        attempt.yields = true;
        attempts.put(group, attempt);
    }

    /** Decides which elections to start now. Called periodically with all open groups. */
    Decision decide(List<GroupLeadership> groups) {
        attempts.keySet().retainAll(groups.stream().map(GroupLeadership::group).collect(Collectors.toSet()));
        groups.stream()
                .filter(group -> group.state() == GroupLeadership.State.LED)
                .forEach(group -> attempts(group).succeeded(backoffAfter(0)));
        int leaderless = (int) groups.stream()
                .filter(group -> group.state() != GroupLeadership.State.LED)
                .count();
        long extraMs = ElectionTimeoutMargin.extraMs(leaderless);
        long running = groups.stream()
                .filter(group -> group.state() == GroupLeadership.State.ELECTING && group.inRoleMs() < SLOT_TIMEOUT_MS)
                .count();

        List<UUID> start = new ArrayList<>();
        List<UUID> postpone = new ArrayList<>();
        for (GroupLeadership group : byPriority(groups)) {
            Attempts attempt = attempts(group);
            boolean exempt = isExempt(group);
            boolean due = group.inRoleMs() >= attempt.backoffMs + (exempt ? 0 : extraMs);
            if (due && (exempt || running + start.size() < MAX_CONCURRENT_ELECTIONS)) {
                start.add(group.group());
                attempt.failed(backoffAfter(attempt.tries + 1), random.nextDouble());
            } else if (attempt.yields || leaderless > MAX_CONCURRENT_ELECTIONS) {
                postpone.add(group.group());
            }
        }
        return new Decision(start, postpone);
    }

    /**
     * Puts the groups with the fewest election attempts first, so that groups without a majority do not starve the
     * others.
     */
    private List<GroupLeadership> byPriority(List<GroupLeadership> groups) {
        return groups.stream()
                .filter(group -> group.state() == GroupLeadership.State.LEADERLESS)
                .sorted(Comparator.comparing((GroupLeadership group) -> !isExempt(group))
                        .thenComparingInt(group -> attempts(group).tries)
                        .thenComparingDouble(group -> attempts(group).tieBreaker))
                .toList();
    }

    private boolean isExempt(GroupLeadership group) {
        return attempts(group).intendedLeader || group.group().equals(preferred);
    }

    private Attempts attempts(GroupLeadership group) {
        return attempts.computeIfAbsent(group.group(), opened -> firstAttempt());
    }

    private Attempts firstAttempt() {
        Attempts attempt = new Attempts();
        attempt.backoffMs = START_DELAY_MS + backoffAfter(0);
        attempt.tieBreaker = random.nextDouble();
        return attempt;
    }

    private long backoffAfter(int tries) {
        return random.nextLong(MIN_BACKOFF_MS, MAX_BACKOFF_MS + 1) << Math.min(tries, MAX_DOUBLINGS);
    }
}
