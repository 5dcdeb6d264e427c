package io.raftlog.fault;

import io.raftlog.tools.cluster.LocalCluster.NodeState;

/** Suspends a node's process with {@code SIGSTOP}. Its connections stay open. Healing resumes the process. */
public record Pause(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.PAUSE;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.cluster().pause(node);
    }

    @Override
    public void heal(Testbed testbed) {
        if (testbed.node(node).state() == NodeState.PAUSED) {
            testbed.cluster().resume(node);
        }
    }

    @Override
    public String description() {
        return "pause of node " + node;
    }
}
