package io.raftlog.fault;

/** Makes one fsync of a node fail, after which the node must halt. Healing restarts the node. */
public record FailedFsync(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.FSYNC;
    }

    @Override
    public void inject(Testbed testbed) {
        // Fail only the first fsync, to catch a node that retries instead of halting. The retry would succeed although
        // the data may be lost.
        testbed.injectSyscallFault(node, "fsync,fdatasync:error=EIO:when=1");
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.removeSyscallFault(node);
        testbed.startAfterDiskRepair(node);
    }

    @Override
    public String description() {
        return "a failed fsync on node " + node;
    }
}
