package io.raftlog.broker.storage;

import io.raftlog.budget.HeapShare;
import io.raftlog.budget.NodeBudgets;
import java.lang.management.ManagementFactory;

/**
 * The number of replicas that this process can hold, and the resource limit that determines it. Exceeding the capacity
 * would crash all nodes together, because they open the replicas of a new topic at the same time.
 *
 * <p>Immutable.
 *
 * @param replicas the capacity; at least one, so that a node with very low limits is still usable for testing
 * @param limit names the limit that determines the capacity, and how to raise it
 */
public record ReplicaCapacity(int replicas, String limit) {

    /** The heap budgeted per replica, including some entries of its Raft log. */
    private static final long HEAP_PER_REPLICA = NodeBudgets.IDLE_REPLICA_BYTES + (8 << 10);

    /** Reads the limits of this process. */
    public static ReplicaCapacity now() {
        return of(
                OpenFileLimit.now(),
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getMax());
    }

    /** @param heap the maximum heap size in bytes */
    static ReplicaCapacity of(OpenFileLimit files, long heap) {
        int byHeap = Math.clamp(HeapShare.REPLICAS.bytes(heap) / HEAP_PER_REPLICA, 1, Integer.MAX_VALUE);
        return files.replicas() <= byHeap
                ? new ReplicaCapacity(
                        files.replicas(), files.max() + " open files (ulimit -n, or LimitNOFILE= of its systemd unit)")
                : new ReplicaCapacity(byHeap, (heap >> 20) + " MiB of heap (-Xmx in RAFTLOG_JAVA_OPTS)");
    }

    /** Returns this capacity, capped at the configured {@code max.replicas}. */
    public ReplicaCapacity atMost(int maxReplicas) {
        return maxReplicas < replicas
                ? new ReplicaCapacity(maxReplicas, maxReplicas + " replicas (max.replicas in its configuration)")
                : this;
    }
}
