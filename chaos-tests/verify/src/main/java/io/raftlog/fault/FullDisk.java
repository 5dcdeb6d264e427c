package io.raftlog.fault;

import io.raftlog.fault.disk.LoopDisk;

/**
 * Fills a node's disk with other data. With little space left, the node refuses records and hands over its leaderships;
 * with none, it stops itself. Healing frees the space and starts the node.
 */
public record FullDisk(int node, long freeBytes) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.DISK_FULL;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.disks().of(node).fillTo(freeBytes);
    }

    @Override
    public void heal(Testbed testbed) {
        LoopDisk disk = testbed.disks().of(node);
        disk.empty();
        testbed.startAfterDiskRepair(node);
    }

    @Override
    public String description() {
        return "the disk of node " + node + " full, " + (freeBytes >> 20) + " MiB free";
    }
}
