package io.raftlog.verify;

import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import java.io.IOException;
import java.util.List;

/** Numbered processes that can be killed and started again, such as the nodes of a cluster. */
public interface Killable {
    /** The numbers of the processes. */
    List<Integer> ids();

    /** Kills a process with {@code SIGKILL}. Throws if it has exited by itself. */
    void kill(int id) throws IOException;

    /** Starts a process that was killed or has never been started, and waits until it is ready. */
    void start(int id) throws IOException, InterruptedException;

    /** Returns the nodes of a local cluster. */
    static Killable nodesOf(LocalCluster cluster) {
        return new Killable() {
            @Override
            public List<Integer> ids() {
                return cluster.nodes().stream().map(NodeReport::id).toList();
            }

            @Override
            public void kill(int id) {
                cluster.kill(id);
            }

            @Override
            public void start(int id) {
                // A local cluster has started its nodes already, because one alone cannot become ready.
                if (cluster.node(id).state() == NodeState.STOPPED) {
                    cluster.startNode(id, Verification.RECOVERY_TIMEOUT, ready -> {});
                }
            }
        };
    }
}
