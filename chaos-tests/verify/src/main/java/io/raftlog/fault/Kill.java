package io.raftlog.fault;

/** {@code kill -9} of a node; healing starts it. */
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
