package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Detects that this node runs, but cannot do a leader's work as well as the others (a gray failure; Huang et al., HotOS 2017).
 * Each rule compares this node with its peers, so that leaders stay where they are when all nodes are equally slow.
 *
 * <p>{@link #update} is confined to one thread. The other methods are thread-safe.
 */
public final class Impairment {
    /** The interval between two calls of {@link #update}. Calls are counted instead of time, so a pause changes nothing. */
    public static final Duration INTERVAL = Duration.ofMillis(500);

    /** An impairment begins and ends after this many updates in a row. */
    static final int STABLE_UPDATES = 6;

    private static final long MIN_SLOW_DISK_MS = 500;
    private static final long MIN_SCHEDULING_DELAY_MS = 50;
    private static final int SLOWDOWN_FACTOR = 4;
    private static final Duration MAX_METADATA_LAG = Duration.ofSeconds(10);

    /** For how many updates a node that was starved goes on reporting that delay: five minutes. */
    static final int STARVATION_MEMORY_UPDATES = 600;

    /** Each further starvation within that time doubles how long the node must be well again, up to 48 s. */
    private static final int MAX_RECOVERY_UPDATES = 16 * STABLE_UPDATES;

    /**
     * What this node knows.
     *
     * @param peers the condition of each node whose heartbeats arrive
     * @param metadataLeader 0 if this node knows none
     * @param metadataLag for how long this node's metadata has been behind that of a peer
     * @param metadataDiverged whether a majority of the voters has other metadata at the same index
     */
    public record Observation(
            long diskLatencyMs,
            long schedulingDelayMs,
            long quorumRoundTripMs,
            Map<Integer, NodeCondition> peers,
            int metadataLeader,
            Duration metadataLag,
            boolean metadataDiverged) {
        private LongStream ofPeers(ToLongFunction<NodeCondition> value) {
            return peers.values().stream().mapToLong(value);
        }
    }

    private final int nodeId;
    private volatile Optional<String> reason = Optional.empty();
    private volatile long reportedDelayMs;
    private int contradictions;
    private int recoveryUpdates = STABLE_UPDATES;
    private long starvedDelayMs;
    private long updatesSinceStarved = STARVATION_MEMORY_UPDATES;

    public Impairment(int nodeId) {
        this.nodeId = nodeId;
    }

    public void update(Observation now) {
        Optional<String> starved = starved(now);
        Optional<String> found = slowDisk(now)
                .or(() -> starved)
                .or(() -> slowNetwork(now))
                .or(() -> brokenLink(now.peers()))
                .or(() -> staleMetadata(now));
        if (found.isPresent() == reason.isPresent()
                || ++contradictions == (reason.isPresent() ? recoveryUpdates : STABLE_UPDATES)) {
            if (reason.isEmpty() && found.isPresent() && updatesSinceStarved >= STARVATION_MEMORY_UPDATES) {
                recoveryUpdates = STABLE_UPDATES;
            } else if (reason.isEmpty() && starved.isPresent()) {
                recoveryUpdates = Math.min(2 * recoveryUpdates, MAX_RECOVERY_UPDATES);
            }
            reason = found;
            contradictions = 0;
        }
        if (starved.isPresent() && reason.isPresent()) {
            starvedDelayMs = now.schedulingDelayMs();
            updatesSinceStarved = 0;
        }
        reportedDelayMs = Math.max(
                now.schedulingDelayMs(), updatesSinceStarved++ < STARVATION_MEMORY_UPDATES ? starvedDelayMs : 0);
    }

    /**
     * The {@link SchedulingDelay} to report to the peers. It stays high for a while after this node was starved. Otherwise a
     * load that exhausts the CPU quota of whichever node leads would move from node to node.
     */
    public long schedulingDelayMs() {
        return reportedDelayMs;
    }

    private static Optional<String> slowDisk(Observation now) {
        return medianIfSlower(now.diskLatencyMs(), MIN_SLOW_DISK_MS, now.ofPeers(NodeCondition::diskLatencyMs))
                .map(median -> "its disk is slow: a write takes " + now.diskLatencyMs() + " ms, and " + median
                        + " ms on other nodes");
    }

    private static Optional<String> starved(Observation now) {
        return medianIfSlower(
                        now.schedulingDelayMs(), MIN_SCHEDULING_DELAY_MS, now.ofPeers(NodeCondition::schedulingDelayMs))
                .map(median -> "it lacks CPU time: its timers are " + now.schedulingDelayMs() + " ms late, and "
                        + median + " ms on other nodes");
    }

    /** Every write of a leader waits for this round trip, and a transaction for about ten of them. */
    private static Optional<String> slowNetwork(Observation now) {
        LongStream measuredMs = now.ofPeers(NodeCondition::quorumRoundTripMs).filter(ms -> ms != RoundTrip.UNKNOWN);
        return medianIfSlower(now.quorumRoundTripMs(), RoundTrip.MAX_MS, measuredMs)
                .map(median -> "its network is slow: a round trip to a majority takes at least "
                        + now.quorumRoundTripMs() + " ms, and " + median + " ms from other nodes");
    }

    /** The median of the peers, if this node's value reaches {@code minMs} and exceeds several times that median. */
    private static Optional<Long> medianIfSlower(long ownMs, long minMs, LongStream peersMs) {
        List<Long> sortedMs = peersMs.sorted().boxed().toList();
        return sortedMs.stream()
                .skip(sortedMs.size() / 2)
                .findFirst()
                .filter(median -> ownMs >= minMs && ownMs > SLOWDOWN_FACTOR * median);
    }

    /** Both ends of a broken link are impaired, so the leaderships move to nodes that reach both. */
    private Optional<String> brokenLink(Map<Integer, NodeCondition> peers) {
        Map<Integer, Long> listeners = peers.values().stream()
                .flatMap(peer -> peer.heard().stream())
                .filter(node -> node != nodeId && !peers.containsKey(node))
                .collect(Collectors.groupingBy(node -> node, TreeMap::new, Collectors.counting()));
        return listeners.entrySet().stream()
                .filter(node -> 2 * node.getValue() >= peers.size())
                .findFirst()
                .map(node -> "it gets no heartbeats from node " + node.getKey() + ", although other nodes do");
    }

    private static Optional<String> staleMetadata(Observation now) {
        if (now.metadataDiverged()) {
            return Optional.of("its metadata has diverged");
        }
        if (now.metadataLeader() == 0 && now.peers().values().stream().anyMatch(NodeCondition::leadsMetadata)) {
            return Optional.of("the leader of the metadata group does not reach it");
        }
        return now.metadataLag().compareTo(MAX_METADATA_LAG) > 0
                ? Optional.of("its metadata is " + now.metadataLag().toSeconds() + " s behind")
                : Optional.empty();
    }

    /** Why this node should not lead; empty if it may. */
    public Optional<String> reason() {
        return reason;
    }

    public List<StatusNotice> notices() {
        return reason.stream()
                .map(why -> new StatusNotice(
                        ErrorCode.NODE_IMPAIRED,
                        "node " + nodeId + " hands its leaderships over, because " + why,
                        "check its disk, its CPU and its network, and stop no other node meanwhile; it leads again when the cause is gone",
                        Severity.PROBLEM))
                .toList();
    }
}
