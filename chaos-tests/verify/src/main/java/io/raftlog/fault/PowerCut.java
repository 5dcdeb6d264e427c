package io.raftlog.fault;

import io.raftlog.fault.disk.LoopDisk;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import java.util.List;

/** Cuts a node's power: data that it has not synced is lost. Healing starts the node. */
public record PowerCut(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.POWER;
    }

    @Override
    public void inject(Testbed testbed) {
        // Pause the process first, so that it cannot respond to requests after its disk has lost power.
        if (testbed.node(node).state() == NodeState.RUNNING) {
            testbed.cluster().pause(node);
        }
        LoopDisk.cutPower(List.of(testbed.disks().of(node)));
        testbed.kill(node);
    }

    @Override
    public void heal(Testbed testbed) {
        if (testbed.node(node).state() == NodeState.STOPPED) {
            LoopDisk disk = testbed.disks().of(node);
            disk.unmount();
            disk.mount();
            testbed.startIfStopped(node);
        }
    }

    @Override
    public String description() {
        return "node " + node + " without power";
    }
}
