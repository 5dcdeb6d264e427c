package io.raftlog.tools.cli.command;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.client.ClientConfig;
import io.raftlog.model.NodeAddress;
import io.raftlog.tools.cli.output.CommandFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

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
     * Returns the addresses of this node and of the other founding nodes, so that commands work while this node is
     * down. Only the Raft ports of the other nodes are known. Their client ports are guessed, assuming the same
     * difference between Raft port and client port as on this node. If a guessed port belongs to another cluster, the
     * check of the cluster id rejects the connection.
     */
    public ClientConfig clientConfig() {
        NodeConfig config = config();
        NodeAddress own = connectable(config.addresses().listen());
        int distance = config.addresses().raftAdvertised().port() - own.port();
        Stream<NodeAddress> others = config.otherFounders().stream()
                .filter(raft -> raft.port() - distance > 0 && raft.port() - distance <= 0xFFFF)
                .map(raft -> new NodeAddress(raft.host(), raft.port() - distance));
        return ClientConfig.of(Stream.concat(Stream.of(own), others).toList()).withClusterId(config.clusterId());
    }

    /** The address of this node for Kafka's clients. Throws {@link CommandFailure} if it has no Kafka listener. */
    String kafkaServers() {
        return config().kafka()
                .map(kafka -> connectable(kafka.listeners().get(0).listen()).toString())
                .orElseThrow(() -> CommandFailure.usage(
                        "this machine's node has no kafka.listen",
                        "name the ports for Kafka clients:  -b HOST:PORT,.."));
    }

    /** Returns the address that a client on this machine uses to connect to the given listen address. */
    public static NodeAddress connectable(NodeAddress listen) {
        return WILDCARDS.contains(listen.host()) ? new NodeAddress("127.0.0.1", listen.port()) : listen;
    }
}
