package io.raftlog.fault;

/** Resets all connections between a node and the other nodes once. The nodes reconnect, so there is nothing to heal. */
public record BrokenConnections(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.RESET;
    }

    @Override
    public boolean lasts() {
        return false;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.network().breakConnections(testbed.linksOf(node));
    }

    @Override
    public void heal(Testbed testbed) {}

    @Override
    public String description() {
        return "every connection of node " + node + " reset";
    }
}
