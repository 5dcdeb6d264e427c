package io.raftlog.fault;

/** Kills a node with {@code kill -9}. Healing restarts the node. */
public record Kill(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.KILL;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.kill(node);
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.startIfStopped(node);
    }

    @Override
    public String description() {
        return "kill -9 of node " + node;
    }
}
