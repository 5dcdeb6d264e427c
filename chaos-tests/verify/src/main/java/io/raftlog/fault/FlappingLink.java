package io.raftlog.fault;

import io.raftlog.tools.proxy.LinkCondition;
import io.raftlog.tools.proxy.LinkState;
import java.time.Duration;

/** Cuts and restores the links of a node repeatedly until healed. */
public record FlappingLink(int node, LinkState state, Duration cutFor, Duration connectedFor) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.FLAP;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.network()
                .flap(
                        testbed.linksOf(node),
                        new LinkCondition(state, Duration.ZERO, Duration.ZERO),
                        cutFor,
                        connectedFor);
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.network().heal(testbed.linksOf(node));
    }

    @Override
    public String description() {
        return "node " + node + " cut off for " + cutFor.toMillis() + " of every "
                + cutFor.plus(connectedFor).toMillis() + " ms";
    }
}
