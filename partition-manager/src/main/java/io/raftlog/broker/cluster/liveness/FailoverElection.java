package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.cluster.liveness.PreVoteRequest.Candidacy;
import io.raftlog.broker.cluster.liveness.PreVoteResponse.PreVote;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.raft.ElectionLimit;
import io.raftlog.raft.ElectionTimeoutMargin;
import io.raftlog.raft.EntryPosition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Elects new leaders for the groups that a suspected node led, before the Raft election timeout.
 *
 * <p>A split vote costs time, so only the best candidate of each group starts an election: the replica with the most
 * up-to-date log. Ties are broken by a hash, which spreads the groups over the remaining nodes. A candidate requests
 * pre-votes from the other voters, with one message for all groups. A node grants its pre-vote to a better candidate,
 * and then starts no election itself for a while. If the group still has no leader after that, the procedure is
 * repeated with exponential backoff. Pre-votes only choose the candidate. Safety relies only on the regular Raft vote
 * (Raft §5.2, §5.4.1).
 *
 * <p>A node starts only as many elections as its {@link ElectionLimit} allows, those of busy groups first. Whenever
 * it has a free slot, it requests pre-votes for all the others, so that no other candidate takes them.
 *
 * <p>This class performs no I/O and reads no clock. Not thread-safe.
 */
final class FailoverElection {
    private static final int MAX_BACKOFF_DOUBLINGS = 4;
    /** The grant of a pre-vote, the vote, and the first entry of the new leader cross the network in turn. */
    private static final int ROUND_TRIPS_TO_ELECT = 3;

    /** The failover of a node with a hundred partitions does not reach this limit. */
    static final int INITIAL_LIMIT = 32;

    private final int self;
    private final int suspectId;
    private final LivenessSettings settings;
    private final LongSupplier roundTripMs;
    private final Map<UUID, LeaderlessGroup> leaderless = new HashMap<>();
    private Map<UUID, ElectableReplica> replicas = Map.of();
    private final ElectionLimit limit = new ElectionLimit(INITIAL_LIMIT);
    private long lastElectedMs;

    /** Whether a group has got a leader since the last call of {@link #takeBacklog}. */
    private boolean progressed;

    FailoverElection(int self, int suspectId, LivenessSettings settings, LongSupplier roundTripMs) {
        this.self = self;
        this.suspectId = suspectId;
        this.settings = settings;
        this.roundTripMs = roundTripMs;
    }

    /** A group whose leader is suspected. */
    private static final class LeaderlessGroup {
        private final boolean urgent;
        private ElectableReplica replica;
        private long logUnchangedSinceMs;
        private long nextPreVoteAtMs;
        /** The time when this node first deferred to a better candidate, or null if it has not deferred. */
        private @Nullable Long deferredSinceMs;

        private long grantValidUntilMs;
        /**
         * Whether the candidate that got this node's pre-vote is a better candidate than this node. A worse candidate
         * can get the pre-vote too, for example if its request sets {@code override}, which tells this node not to put
         * itself first.
         */
        private boolean grantedToBetterCandidate;

        private long candidateSinceMs;
        private long candidateUntilMs;
        private int attempts;
        private long backoffUntilMs;

        LeaderlessGroup(ElectableReplica replica, long nowMs) {
            this.urgent = replica.urgent();
            this.replica = replica;
            this.logUnchangedSinceMs = nowMs;
        }

        void observe(ElectableReplica now, long nowMs) {
            if (!now.last().equals(replica.last())) {
                logUnchangedSinceMs = nowMs;
            }
            replica = now;
        }

        /** Returns false if this node has recently granted its pre-vote or started an election. */
        boolean isIdle(long nowMs) {
            return grantValidUntilMs <= nowMs && backoffUntilMs <= nowMs;
        }

        boolean mayRequestPreVotes(long nowMs) {
            return isIdle(nowMs) && nextPreVoteAtMs <= nowMs;
        }

        /** If two candidates have granted each other a pre-vote, only the better one may start the election. */
        boolean mayStartElection(long nowMs) {
            return (grantValidUntilMs <= nowMs || !grantedToBetterCandidate) && backoffUntilMs <= nowMs;
        }

        /** Records the start of an election. The backoff doubles with each attempt, so that other nodes can try. */
        void startElection(long timeoutMs, long nowMs) {
            candidateSinceMs = nowMs;
            candidateUntilMs = nowMs + timeoutMs;
            backoffUntilMs = nowMs + (timeoutMs << Math.min(attempts, MAX_BACKOFF_DOUBLINGS));
            attempts++;
        }
    }

    /** The groups that are known to need a new leader. */
    Set<UUID> groups() {
        return Set.copyOf(leaderless.keySet());
    }

    /** When one of {@link #groups} last got a leader; 0 if none has. */
    long lastElectedMs() {
        return lastElectedMs;
    }

    /**
     * Returns the groups whose Raft election timers must be restarted, because they would otherwise start elections
     * beyond the limit. They are returned only after another group has got a leader. So the timers still take over if
     * the failover is stuck.
     */
    Set<UUID> takeBacklog() {
        boolean postpones = progressed && leaderless.size() > limit.get();
        progressed = false;
        return postpones ? groups() : Set.of();
    }

    /**
     * Updates the tracked leaderless groups.
     *
     * @param now the replicas of {@link #groups}, of the suspect's groups, and of a request that is about to be handled
     */
    void observe(List<ElectableReplica> now, long nowMs) {
        Map<UUID, ElectableReplica> seen = new HashMap<>();
        for (ElectableReplica replica : now) {
            seen.put(replica.group(), replica);
            LeaderlessGroup state = leaderless.get(replica.group());
            if (hasOtherLeader(replica)) {
                if (state != null) {
                    elected(state, nowMs);
                }
            } else if (state != null) {
                state.observe(replica, nowMs);
            } else if (replica.leaderId() == suspectId) {
                leaderless.put(replica.group(), new LeaderlessGroup(replica, nowMs));
            }
        }
        leaderless.keySet().retainAll(seen.keySet());
        replicas = seen;
    }

    private void elected(LeaderlessGroup state, long nowMs) {
        leaderless.remove(state.replica.group());
        lastElectedMs = nowMs;
        progressed = true;
        if (state.attempts > 0) {
            limit.ended(nowMs - state.candidateSinceMs, true);
        }
    }

    /** How many more elections this node may start now. */
    private long freeSlots(long nowMs) {
        return limit.get()
                - leaderless.values().stream()
                        .filter(state -> state.candidateUntilMs > nowMs)
                        .count();
    }

    /**
     * Returns whether the group has a leader other than the suspected node. Also returns true if the local replica is
     * not a voter, because it cannot start an election.
     */
    private boolean hasOtherLeader(ElectableReplica replica) {
        boolean led = replica.leaderId() != 0 && replica.leaderId() != suspectId;
        return led || !replica.voters().contains(self);
    }

    private long electionTimeoutMs() {
        return settings.electionTimeoutMs()
                + ROUND_TRIPS_TO_ELECT * roundTripMs.getAsLong()
                + ElectionTimeoutMargin.extraMs(leaderless.size());
    }

    /** Whether every group is waiting for a pre-vote response or for an election. */
    boolean isWaiting(long nowMs) {
        return leaderless.values().stream().noneMatch(state -> state.mayRequestPreVotes(nowMs));
    }

    /** The groups for which to request pre-votes now, the most urgent first. */
    List<Candidacy> preVotesToRequest(long nowMs) {
        boolean hasSlot = freeSlots(nowMs) > 0;
        return leaderless.values().stream()
                .filter(state -> hasSlot || state.urgent)
                .filter(state -> state.mayRequestPreVotes(nowMs) && isLogStable(state, nowMs))
                .sorted(Comparator.comparing((LeaderlessGroup state) -> !state.urgent)
                        // Groups whose elections keep failing must not starve the others.
                        .thenComparingInt(
                                state -> state.attempts - (state.replica.busy() ? ElectionLimit.BUSY_BONUS : 0))
                        .thenComparing(state -> state.replica.group()))
                .map(state -> new Candidacy(
                        state.replica.group(), state.replica.last(), hasBetterCandidateTimedOut(state, nowMs)))
                .toList();
    }

    /** The voters of these groups, apart from this node and the suspect. */
    Set<Integer> otherVoters(List<Candidacy> candidacies) {
        Set<Integer> voters = new HashSet<>();
        for (Candidacy candidacy : candidacies) {
            LeaderlessGroup state = leaderless.get(candidacy.group());
            if (state != null) {
                voters.addAll(state.replica.voters());
            }
        }
        voters.remove(self);
        voters.remove(suspectId);
        return voters;
    }

    private boolean isLogStable(LeaderlessGroup state, long nowMs) {
        return nowMs - state.logUnchangedSinceMs >= settings.settleMs();
    }

    private boolean hasBetterCandidateTimedOut(LeaderlessGroup state, long nowMs) {
        return state.deferredSinceMs != null && nowMs - state.deferredSinceMs >= electionTimeoutMs();
    }

    /**
     * Handles the responses to a request. Returns the groups in which to start an election, the most urgent first.
     *
     * @param responses the responses by node id, without entries for nodes that did not respond
     */
    List<UUID> receivePreVotes(List<Candidacy> candidacies, Map<Integer, PreVoteResponse> responses, long nowMs) {
        if (responses.values().stream().anyMatch(PreVoteResponse::hearsSuspect)) {
            return List.of();
        }
        List<UUID> elections = new ArrayList<>();
        long free = freeSlots(nowMs);
        for (int i = 0; i < candidacies.size(); i++) {
            LeaderlessGroup state = leaderless.get(candidacies.get(i).group());
            if (state != null
                    && state.mayStartElection(nowMs)
                    && hasMajority(state, preVotesFor(responses, i), nowMs)
                    && (state.urgent || elections.size() < free)) {
                state.startElection(electionTimeoutMs(), nowMs);
                elections.add(candidacies.get(i).group());
            }
        }
        return List.copyOf(elections);
    }

    private static Map<Integer, PreVote> preVotesFor(Map<Integer, PreVoteResponse> responses, int candidacy) {
        Map<Integer, PreVote> preVotes = new HashMap<>();
        responses.forEach((node, response) -> {
            if (candidacy < response.preVotes().size()) {
                preVotes.put(node, response.preVotes().get(candidacy));
            }
        });
        return preVotes;
    }

    private boolean hasMajority(LeaderlessGroup state, Map<Integer, PreVote> preVotes, long nowMs) {
        if (preVotes.containsValue(PreVote.BETTER_CANDIDATE)) {
            state.nextPreVoteAtMs = nowMs + settings.preVoteBackoffMs();
            state.deferredSinceMs = state.deferredSinceMs == null ? nowMs : state.deferredSinceMs;
            return false;
        } else if (preVotes.containsValue(PreVote.HAS_LEADER)) {
            // The group already has a new leader, which will soon contact this replica, so start no election.
            state.nextPreVoteAtMs = nowMs + settings.preVoteBackoffMs();
            return false;
        }
        Set<Integer> votes = new HashSet<>(Set.of(self));
        preVotes.forEach((node, preVote) -> {
            if (preVote == PreVote.GRANTED) {
                votes.add(node);
            }
        });
        votes.retainAll(state.replica.voters());
        return 2 * votes.size() > state.replica.voters().size();
    }

    /** Handles the pre-vote request of another node that suspects the same leader. */
    List<PreVote> handlePreVote(PreVoteRequest request, long nowMs) {
        return request.candidacies().stream()
                .map(candidacy -> decidePreVote(request.candidate(), candidacy, nowMs))
                .toList();
    }

    private PreVote decidePreVote(int candidate, Candidacy candidacy, long nowMs) {
        ElectableReplica replica = replicas.get(candidacy.group());
        if (replica == null || !replica.voters().contains(self)) {
            return PreVote.NOT_A_VOTER;
        } else if (hasOtherLeader(replica)) {
            return PreVote.HAS_LEADER;
        }
        // Start tracking the group if necessary. This replica may never have learned that the suspected node was the
        // group's leader.
        LeaderlessGroup state =
                leaderless.computeIfAbsent(candidacy.group(), group -> new LeaderlessGroup(replica, nowMs));
        if (!isLogStable(state, nowMs)) {
            return PreVote.NOT_YET;
        }
        int order = comparePriority(candidacy.group(), replica.last(), self, candidacy.last(), candidate);
        boolean longer = compare(replica.last(), candidacy.last()) > 0;
        boolean isCandidate = state.candidateUntilMs > nowMs;
        boolean comesFirst = order > 0 && !candidacy.override() && state.isIdle(nowMs);
        if (longer || isCandidate || comesFirst) {
            return PreVote.BETTER_CANDIDATE;
        }
        state.grantValidUntilMs = nowMs + electionTimeoutMs();
        state.grantedToBetterCandidate = order < 0;
        return PreVote.GRANTED;
    }

    /** Positive if {@code one} is the better candidate for the group; never 0 for two different nodes. */
    static int comparePriority(UUID group, EntryPosition last, int one, EntryPosition otherLast, int other) {
        int byLog = compare(last, otherLast);
        int byHash = Integer.compare(hash(group, one), hash(group, other));
        return byLog != 0 ? byLog : byHash != 0 ? byHash : Integer.compare(one, other);
    }

    private static int compare(EntryPosition one, EntryPosition other) {
        int byTerm = Long.compare(one.term(), other.term());
        return byTerm != 0 ? byTerm : Long.compare(one.index(), other.index());
    }

    /** The hash is the same on every node, so that all nodes agree on the better candidate. */
    private static int hash(UUID group, int node) {
        long mixed = (group.getMostSignificantBits()
                        ^ Long.rotateLeft(group.getLeastSignificantBits(), 17)
                        ^ node * 0x9E3779B97F4A7C15L)
                * 0xBF58476D1CE4E5B9L;
        return Long.hashCode((mixed ^ (mixed >>> 29)) * 0x94D049BB133111EBL);
    }
}
