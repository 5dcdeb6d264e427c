package io.raftlog.fault;

import io.raftlog.tools.proxy.Direction;
import io.raftlog.tools.proxy.LinkCondition;
import io.raftlog.tools.proxy.LinkState;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * Cuts the links between a node and the others. Clients still reach all nodes.
 *
 * @param state what happens to the bytes that are sent while the links are cut
 */
public record NetworkPartition(int node, Blocked blocked, LinkState state) implements NodeFault {
    /** The directions of traffic that are blocked, from the node's point of view. */
    public enum Blocked {
        BOTH,
        OUTBOUND,
        INBOUND
    }

    public NetworkPartition {
        if (state == LinkState.OPEN) {
            throw new IllegalArgumentException("a network partition cannot have an open link");
        }
    }

    @Override
    public FaultKind kind() {
        return blocked == Blocked.BOTH ? FaultKind.CUT : FaultKind.ONE_WAY;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.network().set(directions(testbed), new LinkCondition(state, Duration.ZERO, Duration.ZERO));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.network().heal(directions(testbed));
    }

    private List<Direction> directions(Testbed testbed) {
        return testbed.linksOf(node).stream()
                .filter(link ->
                        blocked == Blocked.BOTH || node == (blocked == Blocked.OUTBOUND ? link.from() : link.to()))
                .toList();
    }

    @Override
    public String description() {
        String effect = switch (blocked) {
            case BOTH -> "cut off both ways";
            case OUTBOUND -> "cannot send";
            case INBOUND -> "cannot receive";
        };
        return "node " + node + " " + effect + ", bytes " + state.name().toLowerCase(Locale.ROOT);
    }
}
