package io.raftlog.broker;

import io.raftlog.broker.NodePort.Kind;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.RaftMember;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which advertised addresses this node probes, and derives notices for the operator from the probe results and
 * from the pings that other nodes send.
 *
 * <p>A failed probe of another node counts only if that node has sent a ping since the previous failed probe. So a node
 * that is down or restarting causes no notice.
 *
 * <p>This class performs no I/O and reads no clock. Thread-safe.
 */
final class AddressFindings {
    /**
     * A node counts as stopped, rather than misconfigured, once this many probes of its port have failed since its last
     * ping.
     */
    private static final int MAX_PROBES_WITHOUT_PING = 5;

    /**
     * What a node says about itself in a ping.
     *
     * @param incarnation identifies one run of the node
     * @param ports all its ports except the Raft port
     * @param failing the ports that failed when the node last probed its own ports
     */
    record Report(long incarnation, List<NodePort> ports, Set<NodePort> failing) {}

    /** Why a probe has failed. */
    record Fault(Cause cause, String reason) {}

    enum Cause {
        /** No connection was established. */
        UNREACHABLE(2),
        /** Another node responds at the address. */
        WRONG_NODE(2),
        /**
         * No valid response arrived in time. Overload can cause a timeout, so more probes must fail before this cause
         * is reported.
         */
        NO_RESPONSE(5);

        /** How many further probes must fail with the same cause before the fault is reported. */
        private final int minConfirmations;

        Cause(int minConfirmations) {
            this.minConfirmations = minConfirmations;
        }
    }

    /** Consecutive probes of a port that have failed with the same cause. */
    private static final class Failure {
        Fault fault;

        /** How often the fault has recurred while the port's node was known to be running. */
        int confirmations;

        /** The number of failed probes since the last ping from the port's node. */
        int probesWithoutPing = 1;

        Failure(Fault fault) {
            this.fault = fault;
        }

        void repeat(Fault latest, boolean ownPort) {
            fault = latest;
            if (ownPort || probesWithoutPing == 0) {
                confirmations++;
            } else if (probesWithoutPing >= MAX_PROBES_WITHOUT_PING) {
                confirmations = 0;
            }
            probesWithoutPing++;
        }

        boolean isConfirmed() {
            return confirmations >= fault.cause.minConfirmations;
        }

        boolean isRepeated() {
            return confirmations > 0 || probesWithoutPing > 1;
        }
    }

    private final NodePort raft;
    private final long incarnation;
    private final List<NodePort> own;
    private final Map<NodePort, NodeAddress> listen;
    private final PeerRoutes routes;

    /** The Raft ports of the other nodes, by node id. */
    private final Map<Integer, NodePort> members = new TreeMap<>();

    /** What each other node reported about itself in its last ping, by node id. */
    private final Map<Integer, Report> peers = new TreeMap<>();

    private final Map<NodePort, Failure> failures = new LinkedHashMap<>();

    /**
     * @param raft this node's Raft port
     * @param own this node's other ports
     * @param listen the bind address of each of this node's ports that must be probed: the Raft port, and each port
     *     with a configured or derived advertised address. A port that simply advertises its bind address needs no
     *     probe
     */
    AddressFindings(
            NodePort raft, long incarnation, List<NodePort> own, Map<NodePort, NodeAddress> listen, PeerRoutes routes) {
        this.raft = raft;
        this.incarnation = incarnation;
        this.own = List.copyOf(own);
        this.listen = Map.copyOf(listen);
        this.routes = routes;
    }

    /** Sets the nodes of the cluster, and forgets all others. */
    synchronized void setMembers(Collection<RaftMember> nodes) {
        members.clear();
        nodes.stream()
                .filter(node -> node.nodeId() != raft.nodeId())
                .forEach(
                        node -> members.put(node.nodeId(), new NodePort(node.nodeId(), Kind.RAFT, "", node.address())));
        peers.keySet().retainAll(members.keySet());
        failures.keySet().removeIf(port -> !isOwn(port) && !members.containsKey(port.nodeId()));
    }

    synchronized List<NodePort> raftPorts() {
        return Stream.concat(Stream.of(raft), members.values().stream()).toList();
    }

    /** Returns the client and Kafka ports to probe. */
    synchronized List<NodePort> clientPorts() {
        return Stream.concat(
                        own.stream().filter(listen::containsKey),
                        peerPorts().filter(port -> port.kind() != Kind.HTTP && isMeantForPeers(port)))
                .toList();
    }

    /**
     * Whether this node should be able to reach another node's port. Loopback addresses are excluded, because they are
     * local to each machine. Nodes behind a tunnel are excluded, because they need not be reachable directly.
     */
    private boolean isMeantForPeers(NodePort port) {
        NodeAddress known = raftAddress(port);
        return !port.address().isLoopback() && routes.to(known).equals(known);
    }

    /** Returns this node's own client address, or the client address in another node's last ping. */
    synchronized Optional<NodeAddress> clientAddress(int nodeId) {
        return Stream.concat(own.stream(), peerPorts())
                .filter(port -> port.nodeId() == nodeId && port.kind() == Kind.CLIENT)
                .map(NodePort::address)
                .findFirst();
    }

    /**
     * Returns what this node tells the others in its pings: its incarnation, its ports, and which of these ports failed
     * its own probes.
     */
    synchronized Report report() {
        return new Report(
                incarnation, own, own.stream().filter(failures::containsKey).collect(Collectors.toSet()));
    }

    synchronized void onPing(int nodeId, Report report) {
        if (!members.containsKey(nodeId)) {
            return;
        }
        Report before = peers.put(nodeId, report);
        if (before == null || before.incarnation != report.incarnation) {
            failures.keySet().removeIf(port -> port.nodeId() == nodeId);
        }
        failures.forEach((port, failure) -> {
            if (port.nodeId() == nodeId) {
                failure.probesWithoutPing = 0;
            }
        });
    }

    /** @param result why the probe failed; empty if the port's node has responded */
    synchronized void onProbe(NodePort port, Optional<Fault> result) {
        // Also forget a port that is not advertised anymore: a node's address may have changed during the probe.
        if (result.isEmpty() || !(raftPorts().contains(port) || clientPorts().contains(port))) {
            failures.remove(port);
            return;
        }
        Fault fault = result.get();
        Failure before = failures.get(port);
        if (before == null || before.fault.cause != fault.cause) {
            failures.put(port, new Failure(fault));
        } else {
            before.repeat(fault, isOwn(port));
        }
    }

    /** Whether the last probe of any client or Kafka port has failed. */
    synchronized boolean hasFailingClientPort() {
        return clientPorts().stream().anyMatch(failures::containsKey);
    }

    /**
     * @param admitted whether the cluster has accepted this node. Until then, failed ports of other nodes are not
     *     reported, because most nodes may still be down
     */
    synchronized List<StatusNotice> notices(boolean admitted) {
        List<StatusNotice> notices = new ArrayList<>();
        failures.forEach((port, failure) -> {
            if (!failure.isConfirmed()) {
                return;
            }
            if (isOwn(port)) {
                notices.add(ownAddress(port, failure.fault));
            } else if (admitted && !isReportedByItsNode(port)) {
                notices.add(peerAddress(port, failure.fault));
            }
        });
        if (!admitted) {
            awaitedNodes().ifPresent(notices::add);
        }
        notices.addAll(missingPorts());
        return notices;
    }

    private boolean isReportedByItsNode(NodePort port) {
        Report peer = peers.get(port.nodeId());
        return peer != null && peer.failing.contains(port);
    }

    /**
     * Rates a failed probe of a port. If the port has the same host as its node's Raft port, it is in the nodes' shared
     * network, so being unreachable is a problem. Any other unreachable address gets only a warning, because it may
     * still work for clients. For example, a container often cannot reach its own published port.
     */
    private Severity severity(NodePort port, Fault fault) {
        boolean inSharedNetwork = !port.address().isLoopback()
                && port.address().host().equals(raftAddress(port).host());
        boolean certain = switch (fault.cause) {
            case UNREACHABLE -> inSharedNetwork || port.kind() == Kind.RAFT;
            case WRONG_NODE -> inSharedNetwork || isOwn(port);
            case NO_RESPONSE -> false;
        };
        return certain ? Severity.PROBLEM : Severity.WARNING;
    }

    private StatusNotice ownAddress(NodePort port, Fault fault) {
        Kind kind = port.kind();
        if (kind == Kind.RAFT) {
            return notice(
                    port,
                    fault,
                    "other nodes connect to node " + port.nodeId() + " at " + at(port, fault)
                            + ", but that address is unreachable: the node listens on " + listen.get(port),
                    "set raft.listen to an address that the other nodes can reach, or leave it unset; if the machine's"
                            + " address has changed, see docs/how-to/machines.md");
        }
        return notice(
                port,
                fault,
                "node " + port.nodeId() + " cannot reach its own " + port.label() + " at " + at(port, fault)
                        + ": check " + kind.advertisedKey + "; the node listens on " + listen.get(port),
                "set " + kind.advertisedKey + " to an address that leads to " + kind.listenKey + " of this node"
                        + (severity(port, fault) == Severity.WARNING
                                ? "; no action is needed if only clients can reach it, as with a container's published"
                                        + " port"
                                : ""));
    }

    private StatusNotice peerAddress(NodePort port, Fault fault) {
        Kind kind = port.kind();
        String keys = kind == Kind.RAFT ? kind.listenKey : kind.listenKey + " and " + kind.advertisedKey;
        if (fault.cause == Cause.NO_RESPONSE) {
            return notice(
                    port,
                    fault,
                    "node " + port.nodeId() + " runs, but node " + raft.nodeId() + " gets no response from its "
                            + port.label() + " at " + at(port, fault),
                    "check whether either machine lacks CPU time, and compare " + keys + " of node " + port.nodeId());
        }
        return notice(
                port,
                fault,
                "node " + port.nodeId() + " runs, but node " + raft.nodeId() + " cannot connect to its " + port.label()
                        + " at " + at(port, fault) + ": check the firewalls, and " + keys,
                "open the port in the firewalls between them, and compare " + keys + " of node " + port.nodeId()
                        + "; if its name has just got a new address, wait until this machine resolves it");
    }

    private StatusNotice notice(NodePort port, Fault fault, String message, String hint) {
        return new StatusNotice(
                ErrorCode.PORT_UNREACHABLE,
                port.label() + " of node " + port.nodeId(),
                message,
                hint,
                severity(port, fault));
    }

    private Optional<StatusNotice> awaitedNodes() {
        List<String> awaited = new ArrayList<>();
        members.forEach((id, port) -> {
            Failure failure = failures.get(port);
            // A single failure is tolerated, because nodes that start together are briefly unreachable.
            if (failure != null && failure.isRepeated()) {
                awaited.add("node " + id + " at " + at(port, failure.fault));
            }
        });
        return awaited.isEmpty()
                ? Optional.empty()
                : Optional.of(new StatusNotice(
                        ErrorCode.PORT_UNREACHABLE,
                        "node " + raft.nodeId()
                                + " waits for a majority of the nodes in cluster.nodes; no response from "
                                + String.join(", ", awaited),
                        "start them; if they run, open their ports in the firewalls, and compare cluster.nodes and"
                                + " raft.listen on all nodes",
                        Severity.PROBLEM));
    }

    /** Reports the ports that another node has and this node lacks. */
    private List<StatusNotice> missingPorts() {
        Set<String> labels = own.stream().map(NodePort::label).collect(Collectors.toSet());
        Map<String, NodePort> missing = new TreeMap<>();
        peerPorts()
                .filter(port -> !labels.contains(port.label()))
                .forEach(port -> missing.putIfAbsent(port.label(), port));
        return missing.values().stream().map(this::missingPort).toList();
    }

    private StatusNotice missingPort(NodePort other) {
        boolean clients = other.kind() != Kind.HTTP;
        return new StatusNotice(
                ErrorCode.LISTENER_MISSING,
                other.label(),
                "node " + raft.nodeId() + " has no " + other.label() + " (" + other.kind().listenKey + "), but node "
                        + other.nodeId() + " has: "
                        + (clients
                                ? (other.kind() == Kind.KAFKA ? "Kafka clients" : "the clients of that listener")
                                        + " cannot reach the partitions that it leads"
                                : "it serves no health checks and metrics"),
                "set " + other.kind().listenKey + " on node " + raft.nodeId() + " as on node " + other.nodeId()
                        + ", and restart it",
                clients ? Severity.PROBLEM : Severity.WARNING);
    }

    private Stream<NodePort> peerPorts() {
        return peers.values().stream().flatMap(peer -> peer.ports.stream());
    }

    private NodeAddress raftAddress(NodePort port) {
        return members.getOrDefault(port.nodeId(), raft).address();
    }

    private boolean isOwn(NodePort port) {
        return port.nodeId() == raft.nodeId();
    }

    private static String at(NodePort port, Fault fault) {
        return port.address() + " (" + fault.reason + ")";
    }
}
