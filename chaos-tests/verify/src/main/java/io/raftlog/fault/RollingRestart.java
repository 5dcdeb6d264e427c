package io.raftlog.fault;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A graceful stop and start of one node after the other, as in an upgrade. Each restart begins when the previous node
 * serves again. In an upgrade test, each node restarts with the other version.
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
