package io.raftlog.client;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.RecoveryReport;
import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.internal.RoutedClient;

/**
 * A connection to a cluster. One client is enough for an application: its producers, consumers and admin share one
 * connection per node.
 *
 * <p>A client is bound to the cluster that it first connected to. If an address is taken over by a node of another
 * cluster, calls fail with {@code WRONG_CLUSTER} and have no effect.
 *
 * <p>Thread-safe.
 */
public interface RaftlogClient extends AutoCloseable {
    /**
     * Connects to a cluster through the given bootstrap servers, {@code host:port[,host:port...]}. Waits for slow or
     * silent servers until the request timeout, but fails at once if all of them refuse.
     *
     * @throws RefusedException if no bootstrap server responds; the message lists the attempts. Also if TLS or
     *     the login fails
     */
    static RaftlogClient connect(String bootstrapServers) {
        return connect(ClientConfig.of(bootstrapServers));
    }

    /** Like {@link #connect(String)}, with a full configuration. */
    static RaftlogClient connect(ClientConfig config) {
        return RoutedClient.connect(config);
    }

    /**
     * Plans or begins a recovery from a lost majority, as {@code raftlog cluster recover} does. This method is not part
     * of {@link Admin}, because an {@code Admin} needs a connected client, and connecting fails while the majority is
     * lost. Blocks until a node has responded; the nodes then complete the recovery themselves. <b>A recovery may lose
     * acknowledged records.</b>
     *
     * @param planId the {@link RecoveryReport#planId} of an earlier dry run; may be empty in a dry run
     * @throws RefusedException if no Raft group has lost its majority, or the plan has changed since the dry run
     * @throws OutcomeUnknownException if the recovery may have begun; the call can be repeated
     */
    static RecoveryReport recover(ClientConfig config, String planId, ChangeMode mode) {
        return RoutedClient.recover(config, planId, mode);
    }

    /** The id of the cluster. */
    String clusterId();

    Admin admin();

    <K, V> ProducerBuilder<K, V> producer(Serde<K> keys, Serde<V> values);

    <K, V> ConsumerBuilder<K, V> consumer(Serde<K> keys, Serde<V> values);

    /** Closes the subscriptions, which waits for their running handlers. Then closes the consumers, the producers and the connections. */
    @Override
    void close();
}
