package io.raftlog.fault;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Restarts all nodes gracefully, one at a time. Each restart begins once the previous node is serving again. In an
 * upgrade test, each restart also switches the node's version.
 */
public record RollingRestart(List<Integer> order) implements Fault {
    public RollingRestart {
        order = List.copyOf(order);
    }

    @Override
    public FaultKind kind() {
        return FaultKind.ROLLING;
    }

    @Override
    public Set<Integer> nodes() {
        return new TreeSet<>(order);
    }

    @Override
    public int brokenAtOnce() {
        return 1;
    }

    @Override
    public boolean lasts() {
        return false;
    }

    @Override
    public void inject(Testbed testbed) {
        order.forEach(testbed::restartInOtherVersion);
    }

    @Override
    public void heal(Testbed testbed) {
        order.forEach(testbed::startIfStopped);
    }

    @Override
    public String description() {
        return "restart of nodes " + order + ", one after the other";
    }
}
