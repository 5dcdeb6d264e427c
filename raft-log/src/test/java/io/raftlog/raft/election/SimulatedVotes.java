package io.raftlog.raft.election;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.random.RandomGenerator;

/**
 * Simulates one group whose nodes run the real {@link LeaderlessElections} over a small model of Raft elections. In the
 * model, a candidate requests pre-votes, and then votes, in a higher term. Logs are equal, and there is no other
 * election timeout. Messages have random delays; only those from and to dead nodes are lost.
 */
final class SimulatedVotes {
    private static final UUID GROUP = new UUID(1, 1);
    private static final int POLL_INTERVAL_MS = 25;
    private static final int NONE = 0;

    private enum Role {
        FOLLOWER,
        CANDIDATE,
        LEADER
    }

    private final class Member {
        private final int node;
        private final long phase = random.nextLong(POLL_INTERVAL_MS);
        private final LeaderlessElections elections = new LeaderlessElections(random, group -> false);
        private Role role = Role.FOLLOWER;
        private long roleSinceMs;
        private long term;
        private int votedFor = NONE;
        private int leader = NONE;
        private boolean dead;
        private boolean isolated;

        Member(int node) {
            this.node = node;
        }

        void become(Role now) {
            role = now;
            roleSinceMs = nowMs;
        }

        /** Makes this member a follower in the given term, if that term is higher than its own. */
        void enter(long higher) {
            if (higher > term) {
                term = higher;
                votedFor = NONE;
                leader = NONE;
                become(Role.FOLLOWER);
            }
        }

        GroupLeadership leadership() {
            GroupLeadership.State state = leader != NONE
                    ? GroupLeadership.State.LED
                    : role == Role.FOLLOWER ? GroupLeadership.State.LEADERLESS : GroupLeadership.State.ELECTING;
            return new GroupLeadership(GROUP, state, nowMs - roleSinceMs);
        }

        void poll() {
            if (!dead && nowMs % POLL_INTERVAL_MS == phase) {
                elections.decide(List.of(leadership()), nowMs).forEach(group -> startElection());
            }
        }

        private void startElection() {
            tries++;
            become(Role.CANDIDATE);
            new Ballot(this, true).begin();
        }
    }

    private final RandomGenerator random;
    private final int maxDelayMs;
    private final Map<Integer, Member> members = new TreeMap<>();
    private final TreeMap<Long, List<Runnable>> inFlight = new TreeMap<>();
    private boolean killTheFirst;
    private int tries;
    private long nowMs;

    SimulatedVotes(int nodes, int maxDelayMs, RandomGenerator random) {
        this.maxDelayMs = maxDelayMs;
        this.random = random;
        for (int node = 1; node <= nodes; node++) {
            members.put(node, new Member(node));
        }
    }

    void kill(int node) {
        member(node).dead = true;
    }

    void killTheFirstLeader() {
        killTheFirst = true;
    }

    /** Makes a follower forget the leader and receive nothing from it, as after a restart. */
    void isolateFromLeader(int node) {
        Member member = member(node);
        if (member.role != Role.LEADER) {
            member.isolated = true;
            member.leader = NONE;
            member.become(Role.FOLLOWER);
        }
    }

    void runFor(long ms) {
        for (long end = nowMs + ms; nowMs < end; nowMs++) {
            while (!inFlight.isEmpty() && inFlight.firstKey() <= nowMs) {
                inFlight.pollFirstEntry().getValue().forEach(Runnable::run);
            }
            members.values().forEach(Member::poll);
        }
    }

    /** The leader on which all live nodes agree; empty if they do not. */
    OptionalInt leader() {
        Set<Integer> leaders = new HashSet<>();
        members.values().stream()
                .filter(member -> !member.dead && !member.isolated)
                .forEach(member -> leaders.add(member.leader));
        return leaders.size() == 1 && !leaders.contains(NONE)
                ? OptionalInt.of(leaders.iterator().next())
                : OptionalInt.empty();
    }

    long term() {
        return members.values().stream().mapToLong(member -> member.term).max().orElseThrow();
    }

    /** Number of elections started. */
    int tries() {
        return tries;
    }

    /** One round of vote requests: either the pre-vote or the real vote. */
    private final class Ballot {
        private final Member candidate;
        private final boolean preVote;
        private final long term;
        private int yes = 1;
        private int no;
        private boolean over;

        Ballot(Member candidate, boolean preVote) {
            this.candidate = candidate;
            this.preVote = preVote;
            if (!preVote) {
                candidate.enter(candidate.term + 1);
                candidate.votedFor = candidate.node;
                candidate.become(Role.CANDIDATE);
            }
            this.term = candidate.term;
        }

        void begin() {
            members.values().stream()
                    .filter(voter -> voter != candidate)
                    .forEach(voter -> later(() -> requestVote(voter)));
        }

        private void requestVote(Member voter) {
            if (voter.dead) {
                // A dead voter refuses the connection, which counts as a rejection.
                later(() -> count(false));
                return;
            }
            boolean granted = preVote ? wouldVote(voter) : votes(voter);
            later(() -> count(granted));
        }

        private boolean wouldVote(Member voter) {
            return voter.leader == NONE && voter.role != Role.LEADER;
        }

        private boolean votes(Member voter) {
            if (term < voter.term || (term == voter.term && voter.votedFor != NONE)) {
                return false;
            }
            voter.enter(term);
            voter.votedFor = candidate.node;
            voter.become(Role.FOLLOWER);
            return true;
        }

        private void count(boolean granted) {
            if (over || candidate.dead || candidate.role != Role.CANDIDATE || candidate.term != term) {
                return;
            }
            yes += granted ? 1 : 0;
            no += granted ? 0 : 1;
            if (2 * yes > members.size()) {
                over = true;
                won();
            } else if (2 * no >= members.size()) {
                over = true;
                candidate.become(Role.FOLLOWER);
            }
        }

        private void won() {
            if (preVote) {
                new Ballot(candidate, false).begin();
            } else if (killTheFirst) {
                killTheFirst = false;
                candidate.dead = true;
            } else {
                candidate.become(Role.LEADER);
                candidate.leader = candidate.node;
                members.values().stream()
                        .filter(follower -> follower != candidate)
                        .forEach(follower -> later(() -> receiveHeartbeat(follower)));
            }
        }

        private void receiveHeartbeat(Member follower) {
            if (!follower.isolated && term >= follower.term) {
                follower.enter(term);
                follower.become(Role.FOLLOWER);
                follower.leader = candidate.node;
            }
        }
    }

    private void later(Runnable message) {
        long at = nowMs + random.nextLong(1, maxDelayMs + 1);
        inFlight.computeIfAbsent(at, time -> new ArrayList<>()).add(message);
    }

    private Member member(int node) {
        return Objects.requireNonNull(members.get(node));
    }
}
