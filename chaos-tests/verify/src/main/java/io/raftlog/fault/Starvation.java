package io.raftlog.fault;

import java.time.Duration;

/**
 * Lets a node run for only a part of the time, as a CPU quota or an overloaded machine does. Healing lets it run
 * freely again.
 *
 * @param percent the part of each period in which the node runs
 */
public record Starvation(int node, int percent, Duration period) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.STARVE;
    }

    @Override
    public void inject(Testbed testbed) {
        Duration running = period.multipliedBy(percent).dividedBy(100);
        testbed.throttle(node, running, period.minus(running));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.removeThrottle(node);
    }

    @Override
    public String description() {
        return "node " + node + " starved of CPU: it runs for " + percent + "% of every " + period.toMillis() + " ms";
    }
}
