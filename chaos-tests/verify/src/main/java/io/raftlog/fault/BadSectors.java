package io.raftlog.fault;

import java.nio.file.Path;

/** Makes each read of a node's active segments fail with EIO. Healing restarts the node if it has halted. */
public record BadSectors(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.BAD_SECTOR;
    }

    @Override
    public void inject(Testbed testbed) {
        Path[] segments = DamagedFile.activeSegments(testbed.node(node).data()).toArray(Path[]::new);
        if (segments.length > 0) {
            testbed.injectSyscallFault(node, "pread64,sendfile:error=EIO", segments);
        }
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.removeSyscallFault(node);
        testbed.startAfterDiskRepair(node);
    }

    @Override
    public String description() {
        return "the active segments of node " + node + " unreadable";
    }
}
