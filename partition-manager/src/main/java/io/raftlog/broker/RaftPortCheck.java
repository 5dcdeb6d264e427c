package io.raftlog.broker;

import com.google.protobuf.Empty;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.model.NodeAddress;
import io.raftlog.peer.v1.Ping;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Connects to the Raft ports of all nodes, including this node's, and warns if a port is unreachable although its node
 * is running. Typical causes are an address that only works locally, a changed address, and a firewall. Without this
 * check, such a node would seem to be down.
 *
 * <p>Thread-safe. Only one thread runs the checks.
 */
final class RaftPortCheck {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
    /** A single failed check is tolerated, because the node may be starting or briefly overloaded. */
    private static final int MIN_FAILURES = 2;

    /**
     * The number of checks for which a ping remains valid. More than one is needed, because nodes check at different
     * rates.
     */
    private static final int PING_VALID_CHECKS = 3;

    /** Each node pings the nodes that it reaches, so that they can distinguish a blocked port from a stopped node. */
    static final PeerPort.Method<Ping, Empty> PING = new PeerPort.Method<>("ping", Ping.parser(), Empty.parser());

    private final RaftMember self;
    private final NodeAddress listen;
    private final Supplier<Collection<RaftMember>> nodes;
    private final BooleanSupplier admitted;
    private final Function<RaftMember, Optional<String>> probe;
    private final IntConsumer ping;
    /** The last probe failure of each unreachable node, by node id. */
    private final Map<Integer, Failure> failures = new ConcurrentSkipListMap<>();

    /** The unreachable nodes that have sent a ping since their last check began. */
    private final Set<Integer> pinged = ConcurrentHashMap.newKeySet();

    /** @param runningChecks the number of further checks for which the node counts as running */
    private record Failure(NodeAddress address, String reason, int attempts, int runningChecks) {
        @Override
        public String toString() {
            return address + " (" + reason + ")";
        }
    }

    /**
     * @param listen the address that this node's Raft port is bound to
     * @param nodes the other nodes, with the addresses of their Raft ports
     * @param admitted whether the cluster has accepted this node; until then, a majority of the nodes may still be down
     * @param probe returns why a node's Raft port is unreachable; empty if it is reachable
     * @param ping sends a {@link #PING} to a node without blocking
     */
    RaftPortCheck(
            RaftMember self,
            NodeAddress listen,
            Supplier<Collection<RaftMember>> nodes,
            BooleanSupplier admitted,
            Function<RaftMember, Optional<String>> probe,
            IntConsumer ping) {
        this.self = self;
        this.listen = listen;
        this.nodes = nodes;
        this.admitted = admitted;
        this.ping = ping;
        this.probe = probe;
    }

    /** Probes all nodes once, and returns the delay before the next check. */
    Duration run() {
        check(self);
        Collection<RaftMember> others = nodes.get();
        others.forEach(this::check);
        failures.keySet().removeIf(id -> isOther(id) && others.stream().noneMatch(node -> node.nodeId() == id));
        return CHECK_INTERVAL;
    }

    private void check(RaftMember node) {
        int id = node.nodeId();
        // Count only pings from before the probe. A later ping may come from a node that started only after the probe
        // failed.
        boolean wasRunning = pinged.remove(id);
        Optional<String> reason = probe.apply(node);
        if (reason.isPresent()) {
            Failure before = failures.getOrDefault(id, new Failure(node.address(), "", 0, 0));
            int runningChecks = wasRunning && before.attempts > 0 ? PING_VALID_CHECKS : before.runningChecks - 1;
            failures.put(id, new Failure(node.address(), reason.get(), before.attempts + 1, runningChecks));
        } else {
            failures.remove(id);
            if (isOther(id)) {
                ping.accept(id);
            }
        }
    }

    /** Records a {@link #PING} from another node. */
    void onPing(int nodeId) {
        if (failures.containsKey(nodeId)) {
            pinged.add(nodeId);
        }
    }

    List<StatusNotice> notices() {
        List<StatusNotice> notices = new ArrayList<>();
        Failure own = failures.get(self.nodeId());
        if (own != null && own.attempts >= MIN_FAILURES) {
            notices.add(notice(
                    "other nodes connect to node " + self.nodeId() + " at " + own + ", but that address is"
                            + " unreachable: the node listens on " + listen,
                    "set raft.listen to an address that the other nodes can reach, or leave it unset; if the"
                            + " machine's address has changed, see docs/operations.md"));
        }
        if (admitted.getAsBoolean()) {
            unreachableButRunning().forEach(notices::add);
        } else if (others().findAny().isPresent()) {
            notices.add(notice(
                    "node " + self.nodeId() + " waits for a majority of the nodes in cluster.nodes; no response from "
                            + others().map(each -> "node " + each.getKey() + " at " + each.getValue())
                                    .collect(Collectors.joining(", ")),
                    "start them; if they run, open their ports in the firewalls, and compare cluster.nodes and"
                            + " raft.listen on all nodes"));
        }
        return notices;
    }

    private Stream<StatusNotice> unreachableButRunning() {
        return others().filter(each -> each.getValue().runningChecks > 0)
                .map(each -> notice(
                        "node " + each.getKey() + " runs, but node " + self.nodeId()
                                + " cannot connect to its Raft port at " + each.getValue(),
                        "open the port in the firewalls between them, and compare raft.listen of node "
                                + each.getKey()));
    }

    private Stream<Map.Entry<Integer, Failure>> others() {
        return failures.entrySet().stream()
                .filter(each -> isOther(each.getKey()) && each.getValue().attempts >= MIN_FAILURES);
    }

    private boolean isOther(int node) {
        return node != self.nodeId();
    }

    private static StatusNotice notice(String message, String hint) {
        return new StatusNotice(ErrorCode.PORT_UNREACHABLE, message, hint, false);
    }
}
