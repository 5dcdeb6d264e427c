package io.raftlog.fault;

import io.raftlog.tools.proxy.Direction;
import io.raftlog.tools.proxy.LinkCondition;
import io.raftlog.tools.proxy.LinkState;
import java.time.Duration;
import java.util.Set;

/** Cuts the link between two nodes. Both still reach all others. */
public record BrokenLink(int node, int other, LinkState state) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.LINK;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.network()
                .set(Direction.around(node, Set.of(other)), new LinkCondition(state, Duration.ZERO, Duration.ZERO));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.network().heal(Direction.around(node, Set.of(other)));
    }

    @Override
    public String description() {
        return "the link between nodes " + node + " and " + other + " cut";
    }
}
