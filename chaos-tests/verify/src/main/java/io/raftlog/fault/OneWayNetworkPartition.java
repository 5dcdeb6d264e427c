package io.raftlog.fault;

import io.raftlog.tools.proxy.Direction;
import io.raftlog.tools.proxy.LinkCondition;
import io.raftlog.tools.proxy.Passage;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** Cuts the links between a node and the others in one direction. */
public record OneWayNetworkPartition(int node, BlockedDirection blocked, Passage passage) implements NodeFault {
    /** The direction that is cut. */
    public enum BlockedDirection {
        /** The others do not receive what the node sends. */
        OUTBOUND,
        /** The node does not receive what the others send. */
        INBOUND
    }

    public OneWayNetworkPartition {
        if (passage == Passage.OPEN) {
            throw new IllegalArgumentException("a network partition cannot have an open link");
        }
    }

    @Override
    public FaultKind kind() {
        return FaultKind.ONE_WAY;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.network().set(directions(testbed), new LinkCondition(passage, Duration.ZERO, Duration.ZERO));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.network().heal(directions(testbed));
    }

    private Set<Direction> directions(Testbed testbed) {
        return testbed.othersThan(node).stream()
                .map(other -> new Direction(node, other))
                .map(out -> blocked == BlockedDirection.OUTBOUND ? out : out.reversed())
                .collect(Collectors.toSet());
    }

    @Override
    public String description() {
        return "node " + node + " " + (blocked == BlockedDirection.OUTBOUND ? "cannot send" : "cannot receive")
                + ", bytes " + passage.name().toLowerCase(Locale.ROOT);
    }
}
