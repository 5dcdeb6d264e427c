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
 * Decides when to start an election in a group without a leader, and how many at a time.
 *
 * <p>After a start with few groups Ratis tries one quick election in each. If that fails, because of a split vote or a
 * voter that was not ready, Ratis waits for the full election timeout. That timeout exists to detect a dead leader, and
 * here there is none. So this class retries sooner, after random pauses that avoid split votes (Raft §5.2). They grow
 * with each attempt, since an election may be slow, or a majority may be down for long.
 *
 * <p>After a start of all nodes, all groups have no leader. A thousand elections at once would all time out, and be
 * repeated for ever. So they take turns.
 *
 * <p>Pure: the caller passes all input. Confined to one thread.
 */
public final class LeaderlessElections {
    private static final long SHORTEST_PAUSE_MS = 200;
    private static final long LONGEST_PAUSE_MS = 500;
    /** So the longest pauses are 3 to 8 s. */
    private static final int MAX_DOUBLINGS = 4;
    /** So many elections of a node at a time end before they time out, also if three nodes share two cores. */
    public static final int AT_ONCE = 16;
    /** An election that takes longer may have no majority, and must not keep others waiting. */
    private static final long TURN_MS = 2_000;
    /** By then Ratis has made its own first attempt. */
    private static final long AFTER_START_MS = 500;
    /** Lets the other members open the group. They wait at least 200 ms more before they start an election. */
    static final long AFTER_MAKING_MS = 100;

    /** How long the other members of a new group leave the election to its intended leader, which may be slow to open it. */
    static final long YIELD_MS = 5_000;

    private final RandomGenerator random;
    private final Map<UUID, Attempts> attempts = new HashMap<>();
    private @Nullable UUID preferred;

    private static final class Attempts {
        private int tries;
        private long pauseMs;
        /** Decides among groups with as many tries. */
        private double turn;
        /** Whether this node was chosen as the first leader. */
        private boolean firstHere;
        /** Whether another node was chosen as the first leader. */
        private boolean yields;

        void succeeded(long nextPauseMs) {
            tries = 0;
            pauseMs = nextPauseMs;
            firstHere = false;
            yields = false;
        }

        /** Until a leader is known, an attempt counts as one that failed. */
        void failed(long nextPauseMs, double nextTurn) {
            tries++;
            pauseMs = nextPauseMs;
            turn = nextTurn;
            firstHere = false;
            yields = false;
        }
    }

    LeaderlessElections(RandomGenerator random) {
        this.random = random;
    }

    /**
     * @param start the groups in which to start an election now
     * @param postpone the groups that must not start one by themselves yet
     */
    record Decision(List<UUID> start, List<UUID> postpone) {}

    /** The election of this group never waits for those of others. */
    void prefer(UUID group) {
        preferred = group;
    }

    /**
     * This node is the intended leader of a new group: another one would only hand leadership over to it. Call this
     * once the group is open here.
     */
    void leadFirst(UUID group) {
        Attempts attempt = new Attempts();
        attempt.pauseMs = AFTER_MAKING_MS;
        attempt.firstHere = true;
        attempts.put(group, attempt);
    }

    /** Another node is the intended leader of a new group, and it runs. Call this once the group is open here. */
    void yieldFirst(UUID group) {
        Attempts attempt = firstAttempt();
        attempt.pauseMs += YIELD_MS;
        attempt.yields = true;
        attempts.put(group, attempt);
    }

    /** Call it often, with all open groups. */
    Decision decide(List<GroupLeadership> groups) {
        attempts.keySet().retainAll(groups.stream().map(GroupLeadership::group).collect(Collectors.toSet()));
        groups.stream()
                .filter(group -> group.state() == GroupLeadership.State.LED)
                .forEach(group -> attempts(group).succeeded(pauseAfter(0)));
        int leaderless = (int) groups.stream()
                .filter(group -> group.state() != GroupLeadership.State.LED)
                .count();
        long extraMs = ElectionTimeoutMargin.extraMs(leaderless);
        long running = groups.stream()
                .filter(group -> group.state() == GroupLeadership.State.ELECTING && group.inRoleMs() < TURN_MS)
                .count();

        List<UUID> start = new ArrayList<>();
        List<UUID> postpone = new ArrayList<>();
        for (GroupLeadership group : inTurn(groups)) {
            Attempts attempt = attempts(group);
            boolean atOnce = waitsForNoOther(group);
            boolean due = group.inRoleMs() >= attempt.pauseMs + (atOnce ? 0 : extraMs);
            if (due && (atOnce || running + start.size() < AT_ONCE)) {
                start.add(group.group());
                attempt.failed(pauseAfter(attempt.tries + 1), random.nextDouble());
            } else if (attempt.yields || leaderless > AT_ONCE) {
                postpone.add(group.group());
            }
        }
        return new Decision(start, postpone);
    }

    /** Those with the fewest tries are next, so that groups without a majority keep no other waiting for long. */
    private List<GroupLeadership> inTurn(List<GroupLeadership> groups) {
        return groups.stream()
                .filter(group -> group.state() == GroupLeadership.State.LEADERLESS)
                .sorted(Comparator.comparing((GroupLeadership group) -> !waitsForNoOther(group))
                        .thenComparingInt(group -> attempts(group).tries)
                        .thenComparingDouble(group -> attempts(group).turn))
                .toList();
    }

    private boolean waitsForNoOther(GroupLeadership group) {
        return attempts(group).firstHere || group.group().equals(preferred);
    }

    private Attempts attempts(GroupLeadership group) {
        return attempts.computeIfAbsent(group.group(), opened -> firstAttempt());
    }

    private Attempts firstAttempt() {
        Attempts attempt = new Attempts();
        attempt.pauseMs = AFTER_START_MS + pauseAfter(0);
        attempt.turn = random.nextDouble();
        return attempt;
    }

    private long pauseAfter(int tries) {
        return random.nextLong(SHORTEST_PAUSE_MS, LONGEST_PAUSE_MS + 1) << Math.min(tries, MAX_DOUBLINGS);
    }
}
