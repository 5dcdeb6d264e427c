package io.raftlog.broker.config;

import static io.raftlog.broker.config.ConfigSource.broken;

import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.RaftMember;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The addresses that a node listens on and advertises. Addresses that are not set are derived from the node's address
 * in {@code cluster.nodes}.
 *
 * <p>Immutable.
 */
final class AddressSettings {
    // The names of http.listen and console.listen in listener.<name>.security.
    static final String HTTP = "http";
    static final String CONSOLE = "console";

    private static final int CLIENT_PORT = 9401;
    private static final NodeAddress DEFAULT_RAFT_ADDRESS = new NodeAddress("127.0.0.1", 9501);

    private static final String WILDCARD = "0.0.0.0";

    private static final Pattern NUMERIC = Pattern.compile("[0-9]+(\\.[0-9]+){3}|.*:.*");

    private final Map<String, ConfigSource.Setting> settings;
    private final List<RaftMember> founding;
    private final int nodeId;

    /** @param settings the configured values, which must already be validated */
    AddressSettings(Map<String, ConfigSource.Setting> settings, List<RaftMember> founding, int nodeId) {
        this.settings = settings;
        this.founding = founding;
        this.nodeId = nodeId;
    }

    NodeConfig.Addresses addresses() throws NodeStartException {
        NodeAddress raft = raftAdvertised();
        Map<String, NodeAddress> bound = new LinkedHashMap<>();
        bound.put(NodeConfig.Listener.DEFAULT, new NodeAddress(bindHost(raft), CLIENT_PORT));
        bound.putAll(ListenerList.parse(text(ConfigKeys.LISTEN)));
        requireSecurityOfListenersOnly(bound.keySet());
        return new NodeConfig.Addresses(
                listeners(bound, ConfigKeys.LISTEN, ConfigKeys.ADVERTISED, "clients"),
                address(ConfigKeys.RAFT_LISTEN).orElse(new NodeAddress(bindHost(raft), raft.port())),
                raft,
                PeerRoutes.parse(text(ConfigKeys.PEER_ROUTES)));
    }

    List<NodeConfig.Listener> kafkaListeners() throws NodeStartException {
        return listeners(
                ListenerList.parse(text(ConfigKeys.KAFKA_LISTEN)),
                ConfigKeys.KAFKA_LISTEN,
                ConfigKeys.KAFKA_ADVERTISED,
                "Kafka clients");
    }

    private List<NodeConfig.Listener> listeners(
            Map<String, NodeAddress> bound, String listenKey, String advertisedKey, String audience)
            throws NodeStartException {
        Map<String, NodeAddress> set = ListenerList.parse(text(advertisedKey));
        for (String name : set.keySet()) {
            if (!bound.containsKey(name)) {
                throw broken(
                        place(advertisedKey) + advertisedKey
                                + " has an address for the listener \"" + name + "\", but " + listenKey
                                + " has only " + bound.keySet(),
                        "use the same names in both, as in name://host:port");
            }
        }
        List<NodeConfig.Listener> listeners = new ArrayList<>();
        for (Map.Entry<String, NodeAddress> each : bound.entrySet()) {
            String name = each.getKey();
            // A named listener may advertise loopback, for clients on a machine that runs all nodes in containers.
            boolean mayBeLoopback = !name.equals(NodeConfig.Listener.DEFAULT);
            listeners.add(new NodeConfig.Listener(
                    name,
                    each.getValue(),
                    advertised(
                            Optional.ofNullable(set.get(name)),
                            advertisedKey,
                            listenKey,
                            each.getValue(),
                            audience,
                            mayBeLoopback),
                    security(name)));
        }
        return List.copyOf(listeners);
    }

    /** As in Kafka, a listener that is named after the protocol {@code SASL_PLAINTEXT} has that protocol. */
    ListenerSecurity security(String listener) {
        return switch (text(ConfigKeys.listenerSecurity(listener))) {
            case "off" -> ListenerSecurity.OFF;
            case "proxy" -> ListenerSecurity.PROXY;
            case "" -> listener.equals("sasl_plaintext") ? ListenerSecurity.PROXY : ListenerSecurity.ON;
            default -> ListenerSecurity.ON;
        };
    }

    /** Checks each {@code listener.<name>.security}. A misspelled name or value must not go unnoticed. */
    private void requireSecurityOfListenersOnly(Set<String> clientListeners) throws NodeStartException {
        Set<String> keys = new TreeSet<>();
        Stream.concat(clientListeners.stream(), ListenerList.parse(text(ConfigKeys.KAFKA_LISTEN)).keySet().stream())
                .forEach(name -> keys.add(ConfigKeys.listenerSecurity(name)));
        for (String key : settings.keySet()) {
            if (!ConfigKeys.isListenerSecurity(key)) {
                continue;
            }
            boolean isWebPort =
                    Stream.of(HTTP, CONSOLE).map(ConfigKeys::listenerSecurity).anyMatch(key::equals);
            if (!keys.contains(key) && !isWebPort) {
                throw broken(
                        place(key) + key + " names no listener of " + ConfigKeys.LISTEN + " or "
                                + ConfigKeys.KAFKA_LISTEN,
                        "use one of " + String.join(", ", keys));
            }
            List<String> values = keys.contains(key) ? List.of("on", "proxy", "off") : List.of("on", "proxy");
            if (!values.contains(text(key))) {
                throw broken(
                        place(key) + key + " is \"" + text(key) + "\"", "set it to " + String.join(" or ", values));
            }
        }
    }

    /**
     * The advertised address of a client listener; empty to advertise the bound address.
     *
     * @param set the advertised address that was configured for the listener, if any
     * @param listen the bind address, which the configuration key {@code key} sets; port 0 means any free port
     */
    private Optional<NodeAddress> advertised(
            Optional<NodeAddress> set,
            String advertised,
            String key,
            NodeAddress listen,
            String audience,
            boolean mayBeLoopback)
            throws NodeStartException {
        NodeAddress own = raftAdvertised();
        if (set.isEmpty() && listen.isWildcard() && listen.port() != 0 && !own.isLoopback()) {
            return Optional.of(new NodeAddress(own.host(), listen.port()));
        }
        if (!(mayBeLoopback && set.orElse(listen).isLoopback())) {
            requireReachable(set.orElse(listen), advertised, set.isPresent() ? advertised : key, audience);
        }
        return set;
    }

    private NodeAddress raftAdvertised() throws NodeStartException {
        Optional<NodeAddress> set = address(ConfigKeys.RAFT_ADVERTISED);
        Optional<NodeAddress> founder = founding.stream()
                .filter(member -> member.nodeId() == nodeId)
                .findFirst()
                .map(RaftMember::address);
        if (founder.isEmpty()) {
            // This node is not a founder, so it joins the cluster.
            return requireReachable(
                    set.or(() -> address(ConfigKeys.RAFT_LISTEN)).orElse(DEFAULT_RAFT_ADDRESS),
                    ConfigKeys.RAFT_ADVERTISED,
                    set.isPresent() ? ConfigKeys.RAFT_ADVERTISED : ConfigKeys.RAFT_LISTEN,
                    "other nodes");
        }
        if (!set.equals(founder) && set.isPresent()) {
            throw broken(
                    place(ConfigKeys.RAFT_ADVERTISED) + set.get() + " is not the address of node " + nodeId + " in "
                            + ConfigKeys.CLUSTER_NODES + ", " + founder.get(),
                    "make the two equal, or leave " + ConfigKeys.RAFT_ADVERTISED + " out");
        }
        return founder.get();
    }

    /**
     * Returns the host to bind for an advertised address. For a host name, all interfaces are bound, because a machine
     * often resolves its own name to loopback, and its IP address may change.
     */
    private static String bindHost(NodeAddress address) {
        return NUMERIC.matcher(address.host()).matches() || address.isLoopback() ? address.host() : WILDCARD;
    }

    /**
     * Returns the advertised address, or throws if it is not reachable from other machines.
     *
     * @param advertised the configuration key that the error tells the operator to set
     * @param key the key that the address came from
     */
    private NodeAddress requireReachable(NodeAddress address, String advertised, String key, String audience)
            throws NodeStartException {
        try {
            if (address.isWildcard()) {
                throw new IllegalArgumentException("\"" + address + "\": the wildcard address cannot be connected to");
            }
            address.requireDialableHost();
            if (address.isLoopback() && hasOtherMachines()) {
                throw new IllegalArgumentException(
                        "\"" + address + "\": other machines cannot reach a loopback address");
            }
            return address;
        } catch (IllegalArgumentException e) {
            throw broken(
                    place(key) + key + " is the address that is advertised to " + audience + ", " + e.getMessage(),
                    "set " + advertised + " to the host and port that " + audience + " reach");
        }
    }

    private boolean hasOtherMachines() {
        return founding.stream()
                .filter(member -> member.nodeId() != nodeId)
                .anyMatch(member -> !member.address().isLoopback());
    }

    Optional<NodeAddress> address(String key) {
        return text(key).isEmpty() ? Optional.empty() : Optional.of(NodeAddress.parse(text(key)));
    }

    /** Returns the value of a key, trimmed as the configuration parser trims it; empty if the key is not set. */
    private String text(String key) {
        ConfigSource.Setting setting = settings.get(key);
        return setting == null ? "" : setting.value().trim();
    }

    private String place(String key) {
        ConfigSource.Setting setting = settings.get(key);
        return setting == null ? "" : setting.place() + ": ";
    }
}
