package io.raftlog.fault;

import io.raftlog.fault.disk.LoopDisk;

/**
 * Fills a node's disk with a filler file. With little space left, the node rejects writes and transfers its
 * leaderships. With no space left, it halts. Healing frees the space and restarts the node.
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
