package io.raftlog.fault;

/** A graceful stop and start of a node. The fault is over when the node serves again. */
public record Restart(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.RESTART;
    }

    @Override
    public boolean lasts() {
        return false;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.restart(node);
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.startIfStopped(node);
    }

    @Override
    public String description() {
        return "restart of node " + node;
    }
}
