package io.raftlog.fault;

import io.raftlog.tools.proxy.LinkCondition;
import java.time.Duration;

/** Delays every byte between a node and the others, both ways. */
public record SlowLink(int node, Duration delay, Duration jitter) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.SLOW;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.network().set(testbed.linksOf(node), LinkCondition.slow(delay, jitter));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.network().heal(testbed.linksOf(node));
    }

    @Override
    public String description() {
        return "node " + node + " delayed by " + delay.toMillis() + " to "
                + delay.plus(jitter).toMillis() + " ms";
    }
}
