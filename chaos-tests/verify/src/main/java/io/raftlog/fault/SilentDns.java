package io.raftlog.fault;

/** Kills a node that also ran the DNS server: the name lookups of all nodes hang until the fault is healed. */
public record SilentDns(int node) implements NodeFault {

    @Override
    public FaultKind kind() {
        return FaultKind.DNS;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.hostsFile().block();
        testbed.kill(node);
        // Established connections need no lookup.
        testbed.nodes().forEach(other -> testbed.network().breakConnections(testbed.linksOf(other)));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.hostsFile().unblock();
        testbed.startIfStopped(node);
    }

    @Override
    public String description() {
        return "kill -9 of node " + node + " while DNS is silent";
    }
}
