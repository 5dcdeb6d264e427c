package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.cluster.liveness.PeerHeartbeats.PeerSignal;
import io.raftlog.broker.cluster.liveness.PreVoteRequest.Candidacy;
import io.raftlog.broker.config.LivenessSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which nodes are suspected, and decides for which groups to request pre-votes and start elections.
 *
 * <p>A leader is replaced only if a majority of the group's voters receives no heartbeats from it. So a broken
 * connection between two nodes changes nothing as long as the other nodes reach both.
 *
 * <p>This class performs no I/O and reads no clock. Not thread-safe.
 */
final class FailureDetector {
    /** For this long after a node becomes suspected, or a group fails over, its groups are checked at every tick. */
    private static final long URGENT_PERIOD_MS = 5_000;

    /**
     * The check interval while all groups wait for pre-votes or elections. Checking these groups at every tick would
     * take CPU time that the elections need.
     */
    private static final long WAITING_CHECK_INTERVAL_MS = 100;

    private static final long SLOW_CHECK_INTERVAL_MS = 500;

    /** The first pre-vote request has a short timeout, so that a silent voter hardly delays the failover. */
    private static final long MIN_PRE_VOTE_TIMEOUT_MS = 150;

    private static final long MAX_PRE_VOTE_TIMEOUT_MS = 2_400;

    private final int self;
    private final LivenessSettings settings;
    private final Map<Integer, Peer> peers = new TreeMap<>();
    private long roundTripMs;
    private long quorumRoundTripMs;

    /** A pre-vote request to send to {@code nodes}. The caller must then call {@link #receivePreVotes} exactly once. */
    record PendingPreVote(Set<Integer> nodes, PreVoteRequest request, Duration timeout) {}

    private final class Peer {
        private final int nodeId;
        private final PeerHeartbeats heartbeats;
        private FailoverElection election;
        private boolean suspected;
        /** Whether the node has restarted. It is alive, but the groups that it led before still need new leaders. */
        private boolean restarted;
        /** The term of each group that the node led before its restart; null until the first check after it. */
        private @Nullable Map<UUID, Long> termsBeforeRestart;

        private long suspectedSinceMs;
        private long nextCheckMs;
        private boolean requestInFlight;
        /** The nodes that got the latest pre-vote request. */
        private Set<Integer> asked = Set.of();

        private long preVoteTimeoutMs = MIN_PRE_VOTE_TIMEOUT_MS;
        private String confirmationNote = "";

        Peer(int nodeId, long nowMs) {
            this.nodeId = nodeId;
            this.heartbeats = new PeerHeartbeats(settings, nowMs);
            this.election = new FailoverElection(self, nodeId, settings, () -> roundTripMs);
        }
    }

    FailureDetector(int self, LivenessSettings settings) {
        this.self = self;
        this.settings = settings;
    }

    /** Sets the nodes to monitor, and discards the state of all other nodes. */
    void monitor(Set<Integer> nodes, long nowMs) {
        peers.keySet().retainAll(nodes);
        nodes.stream()
                .filter(node -> node != self)
                .forEach(node -> peers.computeIfAbsent(node, id -> new Peer(id, nowMs)));
    }

    void onHeartbeat(int node, long incarnation, long nowMs) {
        Peer peer = peers.get(node);
        if (peer != null && peer.heartbeats.onHeartbeat(incarnation, nowMs)) {
            peer.restarted = true;
            peer.termsBeforeRestart = null;
            peer.suspectedSinceMs = peer.suspected ? peer.suspectedSinceMs : nowMs;
            peer.nextCheckMs = nowMs;
        }
    }

    void broken(int node, String reason, long nowMs) {
        Peer peer = peers.get(node);
        if (peer != null) {
            peer.heartbeats.broken(reason, nowMs);
        }
    }

    void refused(int node, String reason, long nowMs) {
        Peer peer = peers.get(node);
        if (peer != null) {
            peer.heartbeats.refused(reason, nowMs);
        }
    }

    /** Returns the nodes to ping now. The caller reports each response to {@link #onPingResponse}. */
    List<Integer> startPings(long nowMs) {
        List<Integer> due = new ArrayList<>();
        peers.forEach((node, peer) -> {
            if (peer.heartbeats.signal(nowMs) == PeerSignal.HEARD
                    && peer.heartbeats.roundTrip().startPing(nowMs)) {
                due.add(node);
            }
        });
        return due;
    }

    void onPingResponse(int node, long elapsedMs) {
        Peer peer = peers.get(node);
        if (peer != null) {
            peer.heartbeats.roundTrip().onResponse(elapsedMs);
            long[] sortedMs = peers.values().stream()
                    .filter(other -> !other.suspected)
                    .mapToLong(other -> other.heartbeats.roundTrip().estimateMs())
                    .filter(estimateMs -> estimateMs != RoundTrip.UNKNOWN)
                    .sorted()
                    .toArray();
            roundTripMs = sortedMs.length == 0 ? RoundTrip.UNKNOWN : sortedMs[sortedMs.length - 1];
            quorumRoundTripMs = sortedMs.length == 0 ? RoundTrip.UNKNOWN : sortedMs[(sortedMs.length - 1) / 2];
        }
    }

    /** The round-trip time to the farthest node that is not suspected. It is added to the timeouts of a failover. */
    long roundTripMs() {
        return roundTripMs;
    }

    /** See {@link Liveness#quorumRoundTripMs}. */
    long quorumRoundTripMs() {
        return quorumRoundTripMs;
    }

    /** Updates the suspicions and returns the pre-vote requests to send. Must be called periodically. */
    List<PendingPreVote> tick(ElectableReplicas replicas, long nowMs) {
        List<PendingPreVote> requests = new ArrayList<>();
        peers.forEach((node, peer) -> {
            updateSuspicion(peer, nowMs);
            if ((peer.suspected || peer.restarted) && nowMs >= peer.nextCheckMs) {
                peer.restarted &= nowMs - peer.suspectedSinceMs < URGENT_PERIOD_MS;
                observe(peer, replicas.find(node, peer.election.groups()), nowMs);
                boolean urgent =
                        nowMs - Math.max(peer.suspectedSinceMs, peer.election.lastElectedMs()) < URGENT_PERIOD_MS;
                peer.nextCheckMs = nowMs + checkInterval(peer.election, urgent, nowMs);
                List<Candidacy> candidacies = peer.requestInFlight ? List.of() : peer.election.preVotesToRequest(nowMs);
                Set<Integer> others = running(peer.election.otherVoters(candidacies), nowMs);
                if (!candidacies.isEmpty() && !others.isEmpty()) {
                    peer.requestInFlight = true;
                    peer.asked = others;
                    requests.add(new PendingPreVote(
                            others,
                            new PreVoteRequest(self, node, candidacies),
                            Duration.ofMillis(peer.preVoteTimeoutMs + roundTripMs)));
                }
            }
        });
        return requests;
    }

    /** Updates a peer's failover. A restarted node that is alive keeps the leaderships that it has won since. */
    private static void observe(Peer peer, List<ElectableReplica> replicas, long nowMs) {
        if (!peer.heartbeats.mayBeAlive(nowMs)) {
            peer.election.observe(replicas, nowMs);
            return;
        }
        if (peer.termsBeforeRestart == null) {
            peer.termsBeforeRestart = replicas.stream()
                    .collect(Collectors.toMap(
                            ElectableReplica::group, replica -> replica.last().term()));
        }
        Map<UUID, Long> before = peer.termsBeforeRestart;
        peer.election.observe(
                replicas.stream()
                        .filter(replica -> replica.leaderId() != peer.nodeId
                                || replica.last().term() == before.getOrDefault(replica.group(), -1L))
                        .toList(),
                nowMs);
    }

    /** Returns the groups whose election timers must be restarted now; see {@link FailoverElection#takeBacklog}. */
    List<UUID> takeGroupsToPostpone() {
        List<UUID> groups = new ArrayList<>();
        for (Peer peer : peers.values()) {
            groups.addAll(peer.election.takeBacklog());
        }
        return groups;
    }

    private static long checkInterval(FailoverElection election, boolean urgent, long nowMs) {
        if (!urgent) {
            return SLOW_CHECK_INTERVAL_MS;
        }
        return election.isWaiting(nowMs) ? WAITING_CHECK_INTERVAL_MS : 0;
    }

    private void updateSuspicion(Peer peer, long nowMs) {
        PeerSignal signal = peer.heartbeats.signal(nowMs);
        boolean suspect = signal == PeerSignal.SILENT || signal == PeerSignal.GONE;
        if (suspect && !peer.suspected) {
            peer.suspectedSinceMs = nowMs;
            peer.nextCheckMs = nowMs;
            peer.confirmationNote = "";
            peer.preVoteTimeoutMs = MIN_PRE_VOTE_TIMEOUT_MS;
            peer.election = new FailoverElection(self, peer.nodeId, settings, () -> roundTripMs);
        }
        peer.suspected = suspect;
    }

    private Set<Integer> running(Set<Integer> nodes, long nowMs) {
        return peers.values().stream()
                .filter(other -> nodes.contains(other.nodeId) && other.heartbeats.signal(nowMs) != PeerSignal.GONE)
                .map(other -> other.nodeId)
                .collect(Collectors.toSet());
    }

    /**
     * Handles the responses to a pre-vote request, keyed by node id. Returns the groups in which to start an election,
     * the most urgent first.
     */
    List<UUID> receivePreVotes(PreVoteRequest request, Map<Integer, PreVoteResponse> responses, long nowMs) {
        Peer peer = peers.get(request.suspectId());
        if (peer == null) {
            return List.of();
        }
        peer.requestInFlight = false;
        // Increase the timeout if a live node did not respond. That node is probably overloaded, and would miss the
        // same timeout again.
        if (peers.values().stream()
                .anyMatch(other -> peer.asked.contains(other.nodeId)
                        && !responses.containsKey(other.nodeId)
                        && other.heartbeats.signal(nowMs) == PeerSignal.HEARD)) {
            peer.preVoteTimeoutMs = Math.min(2 * peer.preVoteTimeoutMs, MAX_PRE_VOTE_TIMEOUT_MS);
        }
        peer.confirmationNote = responses.entrySet().stream()
                .filter(response -> response.getValue().hearsSuspect())
                .map(response -> "node " + response.getKey() + " still receives its heartbeats")
                .findFirst()
                .orElse(responses.isEmpty() ? "no other node responds" : "");
        updateSuspicion(peer, nowMs);
        // Check the suspicion again, because the suspected node may have sent a heartbeat since the request.
        return peer.suspected || peer.restarted
                ? peer.election.receivePreVotes(request.candidacies(), responses, nowMs)
                : List.of();
    }

    /** Handles another node's pre-vote request. */
    PreVoteResponse handlePreVote(PreVoteRequest request, ElectableReplicas replicas, long nowMs) {
        Peer peer = peers.get(request.suspectId());
        if (peer == null || (peer.heartbeats.mayBeAlive(nowMs) && !peer.restarted)) {
            return PreVoteResponse.suspectIsAlive();
        }
        Set<UUID> groups = new HashSet<>(peer.election.groups());
        request.candidacies().forEach(candidacy -> groups.add(candidacy.group()));
        observe(peer, replicas.find(peer.nodeId, groups), nowMs);
        return new PreVoteResponse(false, peer.election.handlePreVote(request, nowMs));
    }

    /** Returns the state of each monitored node, in the order of node ids. */
    List<PeerHealth> peerHealth(long nowMs) {
        return peers.entrySet().stream()
                .map(entry -> view(entry.getKey(), entry.getValue(), nowMs))
                .toList();
    }

    private static PeerHealth view(int node, Peer peer, long nowMs) {
        PeerSignal signal = peer.heartbeats.signal(nowMs);
        PeerHealth.State state = switch (signal) {
            case UNKNOWN -> PeerHealth.State.UNKNOWN;
            case HEARD -> PeerHealth.State.HEARD;
            case SILENT, GONE -> PeerHealth.State.SUSPECTED;
        };
        String reason = peer.heartbeats.reason(nowMs);
        boolean hasNote = signal == PeerSignal.SILENT && !peer.confirmationNote.isEmpty();
        return new PeerHealth(
                node,
                state,
                peer.heartbeats.heartbeatAgeMs(nowMs),
                hasNote ? reason + "; " + peer.confirmationNote : reason);
    }
}
