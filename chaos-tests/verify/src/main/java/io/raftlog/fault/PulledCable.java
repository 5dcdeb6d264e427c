package io.raftlog.fault;

/**
 * Disconnects a node from the network. All its packets are dropped, including those of clients, and new connections
 * hang. Unlike with a {@link NetworkPartition}, existing TCP connections survive the fault unless one side times out.
 */
public record PulledCable(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.UNPLUG;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.cables().pull(node);
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.cables().plug(node);
    }

    @Override
    public String description() {
        return "the cable of node " + node + " pulled";
    }
}
