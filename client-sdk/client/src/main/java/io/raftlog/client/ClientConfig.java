package io.raftlog.client;

import io.raftlog.common.Durations;
import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The connection settings of a client.
 *
 * <p>Immutable.
 *
 * @param bootstrapServers some nodes of the cluster; one reachable node is enough to discover the others
 * @param clientId a name for this client in the logs of the nodes
 * @param requestTimeout the timeout of connecting and of each call, including redirects and retries
 * @param clusterId the id of the only cluster to connect to; null to accept the cluster of the first node that responds
 * @param tls the CAs to trust; null for plain connections. With credentials, null stands for {@link Tls#systemTrust}
 * @param credentials what to log in with; null for none
 * @param observers see {@link #withObserver}
 */
public record ClientConfig(
        List<NodeAddress> bootstrapServers,
        String clientId,
        Duration requestTimeout,
        @Nullable String clusterId,
        @Nullable Tls tls,
        @Nullable Credentials credentials,
        List<ClientObserver> observers) {
    public static final String DEFAULT_CLIENT_ID = "raftlog-java";
    public static final Duration DEFAULT_REQUEST_TIMEOUT = Duration.ofSeconds(30);

    public ClientConfig {
        bootstrapServers = List.copyOf(bootstrapServers);
        if (bootstrapServers.isEmpty()) {
            throw new IllegalArgumentException("no bootstrap servers; expected host:port[,host:port...]");
        }
        bootstrapServers.forEach(NodeAddress::requireDialable);
        if (clientId.isBlank()) {
            throw new IllegalArgumentException("clientId is blank");
        }
        Durations.requirePositive("requestTimeout", requestTimeout);
        tls = tls == null && credentials != null ? Tls.systemTrust() : tls;
        observers = List.copyOf(observers);
    }

    /** The default configuration for {@code host:port[,host:port...]}. */
    public static ClientConfig of(String bootstrapServers) {
        return of(Arrays.stream(bootstrapServers.split(",", -1))
                .map(String::strip)
                .filter(text -> !text.isEmpty())
                .map(NodeAddress::parse)
                .toList());
    }

    public static ClientConfig of(List<NodeAddress> bootstrapServers) {
        return new ClientConfig(
                bootstrapServers, DEFAULT_CLIENT_ID, DEFAULT_REQUEST_TIMEOUT, null, null, null, List.of());
    }

    public ClientConfig withBootstrapServers(List<NodeAddress> servers) {
        return new ClientConfig(servers, clientId, requestTimeout, clusterId, tls, credentials, observers);
    }

    public ClientConfig withClientId(String id) {
        return new ClientConfig(bootstrapServers, id, requestTimeout, clusterId, tls, credentials, observers);
    }

    public ClientConfig withRequestTimeout(Duration timeout) {
        return new ClientConfig(bootstrapServers, clientId, timeout, clusterId, tls, credentials, observers);
    }

    public ClientConfig withClusterId(String id) {
        return new ClientConfig(bootstrapServers, clientId, requestTimeout, id, tls, credentials, observers);
    }

    /** Encrypts all connections, and verifies each node against these CAs. */
    public ClientConfig withTls(Tls trust) {
        return new ClientConfig(bootstrapServers, clientId, requestTimeout, clusterId, trust, credentials, observers);
    }

    /** Logs in on all connections. This switches TLS on; {@link #withTls} says whom to trust. */
    public ClientConfig withCredentials(Credentials login) {
        return new ClientConfig(bootstrapServers, clientId, requestTimeout, clusterId, tls, login, observers);
    }

    /** Adds an observer of all producers and consumers. Observers begin in this order, and complete in reverse. */
    public ClientConfig withObserver(ClientObserver observer) {
        List<ClientObserver> more = new ArrayList<>(observers);
        more.add(observer);
        return new ClientConfig(bootstrapServers, clientId, requestTimeout, clusterId, tls, credentials, more);
    }
}
