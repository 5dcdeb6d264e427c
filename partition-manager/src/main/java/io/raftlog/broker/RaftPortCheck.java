package io.raftlog.broker;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.RaftMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Connects to the Raft ports of all nodes, its own included, and warns of those that do not answer although their node
 * runs. The causes are settings that fit this machine only, a changed address, and firewalls; without this check nothing
 * would tell them from a node that is down.
 *
 * <p>Thread-safe; one thread checks.
 */
final class RaftPortCheck {
    private static final Duration PAUSE = Duration.ofSeconds(2);
    /** A node that starts, or is busy for a moment, misses one. */
    private static final int ATTEMPTS = 2;

    private final RaftMember self;
    private final NodeAddress listen;
    private final Supplier<Collection<RaftMember>> nodes;
    private final BooleanSupplier admitted;
    private final IntPredicate runs;
    private final Function<RaftMember, Optional<String>> contact;
    /** Why a node's port does not answer, by node. */
    private final Map<Integer, Silence> silent = new ConcurrentSkipListMap<>();

    private record Silence(NodeAddress address, String reason, int attempts) {
        @Override
        public String toString() {
            return address + " (" + reason + ")";
        }
    }

    /**
     * @param listen where this node listens
     * @param nodes the other nodes, with the addresses of their Raft ports
     * @param admitted whether the cluster has accepted this node; before, a majority of the nodes may still be missing
     * @param runs whether there are heartbeats of a node, which arrive through its client port
     * @param contact why a Raft port does not answer; empty if it does
     */
    RaftPortCheck(
            RaftMember self,
            NodeAddress listen,
            Supplier<Collection<RaftMember>> nodes,
            BooleanSupplier admitted,
            IntPredicate runs,
            Function<RaftMember, Optional<String>> contact) {
        this.self = self;
        this.listen = listen;
        this.nodes = nodes;
        this.admitted = admitted;
        this.runs = runs;
        this.contact = contact;
    }

    /** Returns the delay before the next check. */
    Duration pass() {
        check(self);
        Collection<RaftMember> others = nodes.get();
        others.forEach(this::check);
        silent.keySet().removeIf(id -> isOther(id) && others.stream().noneMatch(node -> node.nodeId() == id));
        return PAUSE;
    }

    private void check(RaftMember node) {
        contact.apply(node)
                .ifPresentOrElse(
                        reason -> silent.merge(
                                node.nodeId(),
                                new Silence(node.address(), reason, 1),
                                (before, now) -> new Silence(now.address, now.reason, before.attempts + 1)),
                        () -> silent.remove(node.nodeId()));
    }

    List<StatusNotice> notices() {
        List<StatusNotice> notices = new ArrayList<>();
        Silence own = silent.get(self.nodeId());
        if (own != null && own.attempts >= ATTEMPTS) {
            notices.add(notice(
                    "other nodes connect to node " + self.nodeId() + " at " + own + ", and it does not answer there: it"
                            + " listens on " + listen,
                    "set raft.listen to an address that the other nodes reach, or leave it out; if the machine has got"
                            + " another address, see docs/operations.md"));
        }
        if (admitted.getAsBoolean()) {
            silentButRunning().forEach(notices::add);
        } else if (others().findAny().isPresent()) {
            notices.add(notice(
                    "node " + self.nodeId() + " waits for a majority of the nodes in cluster.nodes; no answer from "
                            + others().map(each -> "node " + each.getKey() + " at " + each.getValue())
                                    .collect(Collectors.joining(", ")),
                    "start them; if they run, open their ports in the firewalls, and compare cluster.nodes and"
                            + " raft.listen on all nodes"));
        }
        return notices;
    }

    private Stream<StatusNotice> silentButRunning() {
        return others().filter(each -> runs.test(each.getKey()))
                .map(each -> notice(
                        "node " + each.getKey() + " runs, but node " + self.nodeId()
                                + " cannot connect to its Raft port at " + each.getValue(),
                        "open the port in the firewalls between them, and compare raft.listen of node "
                                + each.getKey()));
    }

    private Stream<Map.Entry<Integer, Silence>> others() {
        return silent.entrySet().stream()
                .filter(each -> isOther(each.getKey()) && each.getValue().attempts >= ATTEMPTS);
    }

    private boolean isOther(int node) {
        return node != self.nodeId();
    }

    private static StatusNotice notice(String message, String hint) {
        return new StatusNotice(ErrorCode.PORT_UNREACHABLE, message, hint, false);
    }
}
