package io.raftlog.junit;

import io.raftlog.client.ClientConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Injects faults into the cluster that a test runs on. Nodes are numbered from 1. All faults are healed after the test.
 *
 * <p>Methods throw {@link RaftlogClusterException} if the nodes do not reach the requested state, or if they are called
 * after the test has ended.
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

    /**
     * The configuration of the injected clients. On a {@linkplain RaftlogCluster#secure secured} cluster it logs in as a
     * superuser; {@link ClientConfig#withCredentials} makes it another user's.
     */
    ClientConfig clientConfig();

    /** The settings of a Kafka client: {@code bootstrap.servers}, and on a secured cluster the login of a superuser. */
    Map<String, Object> kafkaConfig();

    /** The settings of a Kafka client that logs in to a secured cluster with a password. */
    Map<String, Object> kafkaConfig(String user, String password);

    /** The numbers of all nodes, running or not. */
    List<Integer> nodes();

    /** Returns the log file of a node. The file is deleted together with the cluster. */
    Path logOf(int node);

    /** The node that leads a partition. Waits until there is a leader that accepts records. */
    int leaderOf(String topic, int partition);

    /** The node that leads the metadata group. Waits until there is one. */
    int metadataLeader();

    /**
     * {@link #kill Kills} the leader of a partition and returns its node number. Before the kill, this method waits up
     * to a few seconds for the running followers to catch up. Otherwise a newly created partition might be unable to
     * elect a new leader.
     */
    int killLeader(String topic, int partition);

    /** Kills a node with {@code kill -9}; the process has ended when this returns. */
    void kill(int node);

    /** Starts a node, stopping it first if it is running. Returns when the node is ready. */
    void restart(int node);

    /** Suspends a node's process with {@code SIGSTOP}: its connections stay open, and it does not respond. */
    void pause(int node);

    /** Resumes a paused node. */
    void resume(int node);

    /**
     * Partitions a node from all other nodes in both directions, until {@link #heal} is called. Clients can still reach
     * every node. Bytes that the nodes send to each other in the meantime are delivered when the network is healed.
     */
    void cut(int node);

    /** Cuts the network link between two nodes. Both can still reach all other nodes. */
    void cut(int one, int other);

    /**
     * Restores the network, starts killed nodes and resumes paused ones. Returns when every node is ready and suspects
     * no other node.
     */
    void heal();
}
