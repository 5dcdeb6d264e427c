package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.raft.EntryPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A simulated cluster with real failure detectors. Time advances in ticks, messages are randomly delayed or lost, and
 * elections are decided by comparing logs.
 */
final class SimulatedCluster {
    static final LivenessSettings SETTINGS = new LivenessSettings(Duration.ofMillis(100), Duration.ofMillis(600));
    static final int TICK_MS = 25;

    /** An election that a node has started. */
    record Election(UUID group, int node, long atMs) {}

    private final class Member {
        private final FailureDetector detector;
        private final PauseAwareClock clock = new PauseAwareClock(LivenessSettings.TICK.multipliedBy(2), 0);
        private long incarnation = random.nextLong(1, Long.MAX_VALUE);
        /** The last entry of each group's log. */
        private final Map<UUID, EntryPosition> logs = new HashMap<>();

        private long pausedUntilMs;
        private long responseDelayMs;
        private boolean dead;

        Member(int node) {
            this.detector = new FailureDetector(node, SETTINGS);
        }

        boolean isPaused() {
            return pausedUntilMs > nowMs;
        }
    }

    final List<Election> elections = new ArrayList<>();
    /** The leader of each group; 0 for a group that lost its leader in an election without a winner. */
    final Map<UUID, Integer> leaders = new TreeMap<>();

    private final Map<Integer, Member> members = new TreeMap<>();
    private final Map<UUID, Integer> electionCounts = new HashMap<>();
    /** Pairs of nodes that cannot reach each other. */
    private final Set<Set<Integer>> cuts = new HashSet<>();

    private final RandomGenerator random;
    private final int maxDelayTicks;
    private int failedElections;
    private final Map<List<Integer>, Long> streamBusyUntilMs = new HashMap<>();
    private final TreeMap<Long, List<Runnable>> inFlight = new TreeMap<>();
    private long nowMs;

    SimulatedCluster(int nodes, RandomGenerator random, int maxDelayTicks) {
        this.random = random;
        this.maxDelayTicks = maxDelayTicks;
        for (int node = 1; node <= nodes; node++) {
            members.put(node, new Member(node));
        }
        members.values().forEach(member -> member.detector.monitor(members.keySet(), 0));
    }

    long nowMs() {
        return nowMs;
    }

    EntryPosition last(int node, UUID group) {
        return Objects.requireNonNull(member(node).logs.get(group));
    }

    /** Adds a group with the given leader and the given last log entry on each node. */
    void group(UUID group, int leader, Map<Integer, EntryPosition> ends) {
        leaders.put(group, leader);
        ends.forEach((node, end) -> member(node).logs.put(group, end));
    }

    void kill(int node) {
        member(node).dead = true;
        members.forEach((other, member) -> {
            if (!isCut(node, other)) {
                onStream(node, other, () -> member.detector.broken(node, "reset", member.clock.nowMs()));
                onStream(node, other, () -> member.detector.refused(node, "nothing listens", member.clock.nowMs()));
            }
        });
    }

    /** Restarts a killed node. It leads no group, although the other replicas may still name it as their leader. */
    void restart(int node) {
        member(node).dead = false;
        member(node).incarnation++;
    }

    /** Makes a node the leader in a new term, whose first entry reaches all replicas. */
    void transferLeadership(UUID group, int node) {
        EntryPosition last = last(node, group);
        leaders.put(group, node);
        members.values()
                .forEach(member -> member.logs.put(group, new EntryPosition(last.term() + 1, last.index() + 1)));
    }

    /** Pauses a node. Messages to it are delivered when it resumes. */
    void pause(int node, long forMs) {
        member(node).pausedUntilMs = nowMs + forMs;
    }

    /** Delays a node's pre-vote responses, but not its heartbeats. */
    void delayResponses(int node, long delayMs) {
        member(node).responseDelayMs = delayMs;
    }

    /** Makes the first {@code times} elections of each group end without a winner. */
    void failElections(int times) {
        failedElections = times;
    }

    void cut(int one, int other) {
        cuts.add(Set.of(one, other));
    }

    void breakConnection(int from, int to) {
        member(to).detector.broken(from, "reset", member(to).clock.nowMs());
    }

    void runFor(long ms) {
        for (long end = nowMs + ms; nowMs < end; nowMs += TICK_MS) {
            while (!inFlight.isEmpty() && inFlight.firstKey() <= nowMs) {
                inFlight.pollFirstEntry().getValue().forEach(Runnable::run);
            }
            members.forEach((node, member) -> {
                if (!member.dead && !member.isPaused()) {
                    tick(node, member);
                }
            });
        }
    }

    List<PeerHealth> peers(int node) {
        return member(node).detector.peerHealth(member(node).clock.nowMs());
    }

    Set<Integer> candidates() {
        return elections.stream().map(Election::node).collect(Collectors.toSet());
    }

    private void tick(int node, Member member) {
        long localMs = member.clock.tick(nowMs * 1_000_000);
        if (nowMs % SETTINGS.heartbeatInterval().toMillis() == 0) {
            members.forEach((other, watcher) -> {
                if (other != node && !isCut(node, other)) {
                    onStream(
                            node,
                            other,
                            () -> watcher.detector.onHeartbeat(node, member.incarnation, watcher.clock.nowMs()));
                }
            });
        }
        for (FailureDetector.PendingPreVote pending : member.detector.tick(replicas(member), localMs)) {
            new PreVoteRound(node, pending).begin();
        }
    }

    private ElectableReplicas replicas(Member member) {
        return (leader, groups) -> member.logs.entrySet().stream()
                .filter(log -> leaders.getOrDefault(log.getKey(), 0) == leader || groups.contains(log.getKey()))
                .map(log -> new ElectableReplica(
                        log.getKey(),
                        leaders.getOrDefault(log.getKey(), 0),
                        members.keySet(),
                        log.getValue(),
                        false,
                        false))
                .toList();
    }

    /** A pre-vote request to several nodes, which completes when all have responded or the timeout expires. */
    private final class PreVoteRound {
        private final int node;
        private final FailureDetector.PendingPreVote pending;
        private final Map<Integer, PreVoteResponse> responses = new HashMap<>();
        private boolean completed;

        PreVoteRound(int node, FailureDetector.PendingPreVote pending) {
            this.node = node;
            this.pending = pending;
        }

        void begin() {
            for (int other : pending.nodes()) {
                if (!isCut(node, other)) {
                    later(() -> deliver(other, () -> respond(other, member(other))));
                }
            }
            // Add one millisecond, so that a response that arrives exactly at the timeout counts.
            inFlight.computeIfAbsent(nowMs + pending.timeout().toMillis() + 1, at -> new ArrayList<>())
                    .add(this::complete);
        }

        private void respond(int other, Member voter) {
            PreVoteResponse response =
                    voter.detector.handlePreVote(pending.request(), replicas(voter), voter.clock.nowMs());
            later(voter.responseDelayMs, () -> {
                responses.put(other, response);
                if (responses.keySet().equals(pending.nodes())) {
                    complete();
                }
            });
        }

        private void complete() {
            Member member = member(node);
            if (!completed && !member.dead) {
                completed = true;
                for (UUID group : member.detector.receivePreVotes(pending.request(), responses, member.clock.nowMs())) {
                    elections.add(new Election(group, node, nowMs));
                    later(() -> elect(node, group));
                }
            }
        }
    }

    /** As in Raft, each running node votes for the candidate unless its own log is longer. */
    private void elect(int node, UUID group) {
        if (electionCounts.merge(group, 1, Integer::sum) <= failedElections) {
            leaders.put(group, 0);
            return;
        }
        long votes = members.entrySet().stream()
                .filter(voter -> !voter.getValue().dead && !voter.getValue().isPaused())
                .filter(voter -> !isCut(voter.getKey(), node))
                .filter(voter ->
                        last(voter.getKey(), group).index() <= last(node, group).index())
                .count();
        if (!member(node).dead && 2 * votes > members.size()) {
            leaders.put(group, node);
        }
    }

    private void later(Runnable message) {
        later(0, message);
    }

    private void later(long extraDelayMs, Runnable message) {
        inFlight.computeIfAbsent(nowMs + delayMs() + extraDelayMs, at -> new ArrayList<>())
                .add(message);
    }

    private long delayMs() {
        return random.nextLong(1, maxDelayTicks + 2) * TICK_MS;
    }

    /** Delivers the events of a heartbeat stream in order, including the end of the stream. */
    private void onStream(int from, int to, Runnable message) {
        long at = Math.max(nowMs + delayMs(), streamBusyUntilMs.getOrDefault(List.of(from, to), 0L));
        streamBusyUntilMs.put(List.of(from, to), at);
        inFlight.computeIfAbsent(at, time -> new ArrayList<>()).add(() -> deliver(to, message));
    }

    /** Messages to a paused node wait in its socket. */
    private void deliver(int node, Runnable message) {
        Member member = member(node);
        if (member.isPaused()) {
            inFlight.computeIfAbsent(member.pausedUntilMs, at -> new ArrayList<>())
                    .add(message);
        } else if (!member.dead) {
            message.run();
        }
    }

    private boolean isCut(int one, int other) {
        return one != other && cuts.contains(Set.of(one, other));
    }

    private Member member(int node) {
        return Objects.requireNonNull(members.get(node));
    }
}
