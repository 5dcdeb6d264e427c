package io.raftlog.fault;

import io.raftlog.tools.proxy.Direction;

/**
 * Closes all open connections of a node in one direction: the others read an end of stream, and the node still
 * receives. There is nothing to heal, because the others open new connections.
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
