package io.raftlog.fault;

import io.raftlog.tools.proxy.LinkCondition;
import io.raftlog.tools.proxy.Passage;
import java.time.Duration;
import java.util.Locale;

/**
 * Cuts all links between a node and the others, both ways. Clients still reach all nodes.
 *
 * @param passage what happens to the bytes that are sent while the links are cut
 */
public record NetworkPartition(int node, Passage passage) implements NodeFault {
    public NetworkPartition {
        if (passage == Passage.OPEN) {
            throw new IllegalArgumentException("a network partition cannot have an open link");
        }
    }

    @Override
    public FaultKind kind() {
        return FaultKind.CUT;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.network().set(testbed.linksOf(node), new LinkCondition(passage, Duration.ZERO, Duration.ZERO));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.network().heal(testbed.linksOf(node));
    }

    @Override
    public String description() {
        return "node " + node + " cut off both ways, bytes " + passage.name().toLowerCase(Locale.ROOT);
    }
}
