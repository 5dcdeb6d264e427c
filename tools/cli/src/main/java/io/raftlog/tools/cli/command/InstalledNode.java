package io.raftlog.tools.cli.command;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.client.Profile;
import io.raftlog.model.NodeAddress;
import io.raftlog.tls.TlsFiles;
import io.raftlog.tools.admin.output.CommandFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node that is configured on this machine, running or not.
 *
 * <p>Immutable.
 *
 * @param file the configuration file; null if the environment has the whole configuration, as in a container
 */
public record InstalledNode(@Nullable Path file, Map<String, String> environment) {

    /**
     * Returns the node that is configured as a service on this machine, or in this container; empty if there is none.
     */
    static Optional<InstalledNode> find(Stdio stdio) {
        if (Files.exists(stdio.serviceConfiguration())) {
            return Optional.of(new InstalledNode(stdio.serviceConfiguration(), stdio.environment()));
        }
        return stdio.environment().containsKey("RAFTLOG_CLUSTER_NODES")
                ? Optional.of(new InstalledNode(null, stdio.environment()))
                : Optional.empty();
    }

    /** Reads the configuration. Throws {@link CommandFailure} if it is unreadable or invalid. */
    public NodeConfig config() {
        try {
            return NodeConfig.load(file, environment, Map.of());
        } catch (NodeStartException e) {
            throw CommandFailure.of(
                    e.refusal().code(),
                    "cannot find the cluster of this machine's node: " + e.getMessage(),
                    e.refusal().hint(),
                    "or name the cluster's nodes:  -b HOST:PORT,..");
        }
    }

    /**
     * Returns the node's keys, and the addresses of this node and of the other founding nodes, so that commands work while this node is
     * down. Only the Raft ports of the other nodes are known. Their client ports are guessed, assuming the same
     * difference between Raft port and client port as on this node. If a guessed port belongs to another cluster, the
     * check of the cluster id rejects the connection.
     */
    public Profile profile() {
        NodeConfig config = config();
        NodeAddress own = connectable(config.addresses().listen());
        int distance = config.addresses().raftAdvertised().port() - own.port();
        Stream<NodeAddress> others = config.otherFounders().stream()
                .filter(raft -> raft.port() - distance > 0 && raft.port() - distance <= 0xFFFF)
                .map(raft -> new NodeAddress(raft.host(), raft.port() - distance));
        Profile keys = keys(config);
        // A certificate from another CA does not name the loopback address.
        NodeAddress first = keys.get(Profile.Key.TLS_CA).isPresent()
                ? config.addresses().clients().get(0).advertised().orElse(own)
                : own;
        return keys.with(Profile.Key.BOOTSTRAP_SERVERS, joined(Stream.concat(Stream.of(first), others)))
                .with(Profile.Key.CLUSTER_ID, config.clusterId());
    }

    private static String joined(Stream<NodeAddress> addresses) {
        return addresses.map(String::valueOf).collect(Collectors.joining(","));
    }

    /**
     * Returns the node's keys if the address is on this machine or on a founding node. Another cluster, or one that
     * this user cannot tell from another, gets no keys.
     */
    Profile keysFor(NodeAddress address) {
        try {
            NodeConfig config = NodeConfig.load(file, environment, Map.of());
            boolean isOurs = Stream.concat(
                            config.hosts().stream(),
                            config.otherFounders().stream().map(NodeAddress::host))
                    .anyMatch(address.host()::equals);
            return isOurs || isLoopback(address) ? keys(config) : Profile.EMPTY;
        } catch (NodeStartException unreadable) {
            return Profile.EMPTY;
        }
    }

    static boolean isLoopback(NodeAddress address) {
        return Set.of("localhost", "127.0.0.1", "::1").contains(address.host());
    }

    /** Returns the admin's login, and what to trust if the node shows clients a certificate from another CA. */
    public static Profile keys(NodeConfig config) {
        TlsFiles files = config.tls().files().orElse(null);
        if (files == null) {
            return Profile.EMPTY;
        }
        Profile trust = Profile.EMPTY.with(Profile.Key.TLS_CA, files.serverCa().orElse(null));
        if (files.authority().isPresent()) {
            return trust.with(Profile.Key.SECURITY_FILE, files.authority().get());
        }
        TlsFiles.Pair own = files.raft().orElseThrow();
        return trust.with(Profile.Key.TLS_CERTIFICATE, own.certificate()).with(Profile.Key.TLS_KEY, own.key());
    }

    /** Returns the address that a client on this machine uses to connect to the given listen address. */
    public static NodeAddress connectable(NodeAddress listen) {
        return listen.isWildcard() ? new NodeAddress("127.0.0.1", listen.port()) : listen;
    }
}
