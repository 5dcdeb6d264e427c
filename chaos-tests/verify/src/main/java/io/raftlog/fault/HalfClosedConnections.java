package io.raftlog.fault;

import io.raftlog.tools.proxy.Direction;

/**
 * Half-closes all connections of a node: its peers read an end of stream, but the node can still receive. There is
 * nothing to heal, because the peers reconnect.
 */
public record HalfClosedConnections(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.HALF_CLOSE;
    }

    @Override
    public boolean lasts() {
        return false;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.othersThan(node).forEach(other -> testbed.network().halfClose(new Direction(node, other)));
    }

    @Override
    public void heal(Testbed testbed) {}

    @Override
    public String description() {
        return "every connection of node " + node + " half-closed";
    }
}
