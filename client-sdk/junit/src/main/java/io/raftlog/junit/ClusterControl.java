package io.raftlog.junit;

import java.nio.file.Path;
import java.util.List;

/**
 * Injects faults into the cluster that a test runs on. Nodes are numbered from 1. All faults are healed after the test.
 *
 * <p>Methods throw {@link RaftlogClusterException} if the nodes do not reach the requested state, and after the end of
 * the test.
 *
 * <p>Thread-safe.
 */
public interface ClusterControl {
    /**
     * The addresses of all nodes, for clients that the test or the application creates: {@code host:port,host:port...}.
     */
    String bootstrapServers();

    /** The value of {@code bootstrap.servers} for Kafka clients. */
    String kafkaServers();

    /** The numbers of all nodes, running or not. */
    List<Integer> nodes();

    /** The log file of a node. It exists as long as the cluster does. */
    Path logOf(int node);

    /** The node that leads a partition. Waits until there is a leader that accepts records. */
    int leaderOf(String topic, int partition);

    /** The node that leads the metadata group. Waits until there is one. */
    int metadataLeader();

    /**
     * {@link #kill Kills} the leader of a partition and returns its number. Waits a few seconds for the other running
     * replicas to catch up first; otherwise a topic that was just created might not survive.
     */
    int killLeader(String topic, int partition);

    /** Kills a node with {@code kill -9}; the process has ended when this returns. */
    void kill(int node);

    /** Starts a node, after stopping it if it runs. It is ready when this returns. */
    void restart(int node);

    /** Suspends a node's process with {@code SIGSTOP}: its connections stay open, and it does not respond. */
    void pause(int node);

    /** Resumes a paused node. */
    void resume(int node);

    /**
     * Cuts the network between a node and all others, both ways. Clients still reach every node. Lasts until {@link
     * #heal}; bytes sent meanwhile arrive then.
     */
    void cut(int node);

    /** Cuts the network between two nodes. Both still reach the others. */
    void cut(int one, int other);

    /**
     * Restores the network, starts killed nodes and resumes paused ones. Returns when every node is ready and suspects
     * no other node.
     */
    void heal();
}
