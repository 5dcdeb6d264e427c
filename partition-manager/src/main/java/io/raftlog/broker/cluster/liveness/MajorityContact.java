package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Detects from missing heartbeats that this node has lost contact with the majority of the metadata group. Such a node
 * cannot know whether its metadata is up to date. The result affects logins and sessions, but not elections.
 *
 * <p>Thread-safe.
 *
 * @param voters the voters of the metadata group as this node knows them; empty if it does not
 * @param peers the state of the other registered nodes
 */
public record MajorityContact(int nodeId, Supplier<Set<Integer>> voters, Supplier<List<PeerHealth>> peers) {
    /** This timeout is long enough that a lost connection can be reopened without a change of readiness. */
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Returns the notice that the contact is lost; empty while this node has contact with a majority. */
    public Optional<StatusNotice> lost() {
        return lostFor(TIMEOUT);
    }

    /** Whether the contact has been lost for at least this long. */
    public boolean isLostFor(Duration time) {
        return lostFor(time).isPresent();
    }

    private Optional<StatusNotice> lostFor(Duration time) {
        Set<Integer> all = voters.get();
        List<PeerHealth> others =
                peers.get().stream().filter(peer -> all.contains(peer.nodeId())).toList();
        List<PeerHealth> silent = others.stream()
                .filter(peer -> peer.state() != PeerHealth.State.HEARD && peer.heartbeatAgeMs() >= time.toMillis())
                .toList();
        int inContact = others.size() - silent.size() + (all.contains(nodeId) ? 1 : 0);
        // Report nothing if no peer has gone silent. Otherwise the first node of a new cluster would report a lost
        // majority, because it does not monitor the other founding nodes until they register.
        if (silent.isEmpty() || inContact > all.size() / 2) {
            return Optional.empty();
        }
        return Optional.of(new StatusNotice(
                ErrorCode.NO_MAJORITY,
                "node " + nodeId + " has no contact with a majority of the " + all.size() + " nodes: no heartbeat from "
                        + silent.stream()
                                .map(peer -> "node " + peer.nodeId() + " for " + peer.heartbeatAgeMs() / 1_000 + " s")
                                .collect(Collectors.joining(", ")),
                "start those nodes, or repair the network; do not restart this node. If their data is gone, see"
                        + " docs/how-to/lost-majority.md",
                Severity.PROBLEM));
    }
}
