package io.raftlog.fault;

import java.time.Duration;

/** Delays every fsync of a node. */
public record SlowDisk(int node, Duration delay) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.SLOW_DISK;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.injectSyscallFault(node, "fsync,fdatasync:delay_enter=" + delay.toNanos() / 1_000);
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.removeSyscallFault(node);
    }

    @Override
    public String description() {
        return "every fsync of node " + node + " delayed by " + delay.toMillis() + " ms";
    }
}
