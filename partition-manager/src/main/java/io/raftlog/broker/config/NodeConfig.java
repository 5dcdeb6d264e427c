package io.raftlog.broker.config;

import static io.raftlog.broker.config.ConfigSource.broken;

import io.raftlog.budget.HeapShare;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * A node's configuration, parsed and validated.
 *
 * <p>Immutable.
 *
 * @param rack empty if the node has none
 * @param previousRack a rack that the node may leave; empty for none
 * @param http the address for health checks and metrics, or empty for none; the port may be 0
 * @param oidc empty if the node accepts no tokens
 * @param foundingNodes the first members of the metadata group, with the addresses of their Raft ports
 * @param values the typed value of every key, including defaults; for display only
 * @param set the values that were set, by key, each with its source; for display only
 */
public record NodeConfig(
        String clusterId,
        int nodeId,
        String rack,
        String previousRack,
        Path dataDirectory,
        Addresses addresses,
        Optional<KafkaListenerConfig> kafka,
        Optional<NodeAddress> http,
        ListenerSecurity httpSecurity,
        Optional<Console> console,
        TlsSettings tls,
        Optional<OidcSettings> oidc,
        Optional<Path> adminPasswordFile,
        List<String> superusers,
        List<String> externalUsers,
        List<RaftMember> foundingNodes,
        ClusterState clusterState,
        TopicDefaults topicDefaults,
        Storage storage,
        Disk disk,
        RemoteSettings remote,
        Maintenance maintenance,
        Timing timing,
        RepairSettings repair,
        Limits limits,
        TransactionLimits transactions,
        Map<String, Object> values,
        Map<String, String> set) {

    /**
     * @param clients the listeners for the SDK and the commands, the default listener first
     * @param routes overrides for other nodes' advertised addresses; this node connects to the override instead
     */
    public record Addresses(
            List<Listener> clients, NodeAddress raftListen, NodeAddress raftAdvertised, PeerRoutes routes) {
        /** The bind address of the default listener for clients; the port may be 0. */
        public NodeAddress listen() {
            return clients.get(0).listen();
        }

        /** The advertised address of the default listener for clients; empty: the bound address. */
        public Optional<NodeAddress> advertised() {
            return clients.get(0).advertised();
        }
    }

    /**
     * The ports for Kafka clients.
     *
     * @param listeners at least one
     * @param createsTopics whether a topic is created when a client requests one that does not exist
     * @param maxRequestBytes the maximum size of one request
     */
    public record KafkaListenerConfig(List<Listener> listeners, boolean createsTopics, int maxRequestBytes) {}

    /**
     * One port for clients. For each other node, its clients are given the address of the listener that has the
     * same name as this one.
     *
     * @param listen the bind address; the port may be 0
     * @param advertised the address advertised to clients; empty: the bound address
     */
    public record Listener(
            String name, NodeAddress listen, Optional<NodeAddress> advertised, ListenerSecurity security) {
        /** The name given to a listener that is configured without a name. */
        public static final String DEFAULT = "default";

        /** Whether the listener has logins. */
        public boolean secured() {
            return security != ListenerSecurity.OFF;
        }
    }

    /**
     * The web console, which the process that starts the node serves.
     *
     * @param access {@code status}, {@code records} or {@code change}
     * @param hosts the host names besides the node's own
     * @param peers the other nodes' consoles; empty if none is configured
     * @param schemaRegistry the URL of a schema registry; empty for none
     */
    public record Console(
            NodeAddress listen,
            ListenerSecurity security,
            String access,
            List<String> hosts,
            List<NodeAddress> peers,
            String schemaRegistry) {
        /** The URL has no login, because settings are logged and described. */
        public static final Pattern REGISTRY_URL =
                Pattern.compile("https?://(\\w[\\w.-]*|\\[[\\p{XDigit}:]+])(:\\d{1,5})?(/[\\w./~-]*)?");
    }

    public record TopicDefaults(int partitions, int replicationFactor) {}

    /** @param maxReplicas the maximum number of partition replicas on the node */
    public record Storage(int segmentBytes, int maxReplicas, RaftLogPolicy raftLog) {}

    /** @param freeMinBytes the free space below which records are refused; 0 to derive it from the disk size */
    public record Disk(long freeMinBytes, long ballastBytes) {}

    /**
     * @param retentionInterval how often retention runs
     * @param compactionInterval how long compaction waits when no partition needs it
     * @param scrubInterval how often a replica is re-read to detect damage; zero for never
     * @param producerIdExpiration the idle time after which a partition drops a producer's state
     */
    public record Maintenance(
            Duration retentionInterval,
            Duration compactionInterval,
            long compactionBytesPerSecond,
            Duration scrubInterval,
            Duration producerIdExpiration) {}

    public record Timing(Duration election, LivenessSettings liveness, Duration leaderBalance, GroupSettings groups) {}

    /**
     * @param maxIdle the idle time after which the connection of a client is closed
     * @param fetchBytes the maximum size of one fetch response
     * @param seedBytesPerSecond the maximum rate at which replica files are sent to other nodes
     */
    public record Limits(NodeBudgets.Settings budgets, Duration maxIdle, int fetchBytes, long seedBytesPerSecond) {}

    public NodeConfig {
        foundingNodes = List.copyOf(foundingNodes);
        values = Collections.unmodifiableMap(new LinkedHashMap<>(values));
        set = Collections.unmodifiableMap(new LinkedHashMap<>(set));
    }

    /** Returns the Raft addresses of the founding nodes, except this node's. */
    public List<NodeAddress> otherFounders() {
        return foundingNodes.stream()
                .filter(node -> node.nodeId() != nodeId)
                .map(RaftMember::address)
                .toList();
    }

    /** Returns an address on which other machines can reach this node; empty if it listens only on loopback. */
    public Optional<NodeAddress> exposedAddress() {
        return Stream.concat(clientAddresses(), Stream.of(addresses.raftListen()))
                .filter(address -> !address.isLoopback())
                .findFirst();
    }

    /** Returns the host names and IP addresses under which clients may reach this node. */
    public Set<String> hosts() {
        Stream<NodeAddress> advertised = Stream.concat(
                listeners().flatMap(listener -> listener.advertised().stream()), Stream.of(addresses.raftAdvertised()));
        return Stream.of(
                        Stream.concat(advertised, clientAddresses()).map(NodeAddress::host),
                        tls.extraHosts().stream(),
                        Stream.of("localhost", "127.0.0.1", "::1"))
                .flatMap(hosts -> hosts)
                .filter(host -> !new NodeAddress(host, 0).isWildcard())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** The bind addresses of all ports except the Raft port. */
    private Stream<NodeAddress> clientAddresses() {
        return Stream.of(
                        listeners().map(Listener::listen),
                        http.stream(),
                        console.stream().map(Console::listen))
                .flatMap(each -> each);
    }

    private Stream<Listener> listeners() {
        return Stream.concat(addresses.clients().stream(), kafka.stream().flatMap(ports -> ports.listeners().stream()));
    }

    /** Returns the definitions of all configuration keys except the internal ones. */
    public static ConfigDef definitions() {
        ConfigDef shown = new ConfigDef();
        ConfigKeys.DEFINITIONS.configKeys().values().stream()
                .filter(key -> !key.internalConfig)
                .forEach(shown::define);
        return shown;
    }

    /**
     * Reads a configuration. If a key is set more than once, the later source wins.
     *
     * @param file a properties file, or null for none
     * @param environment the environment variables; only those with the prefix {@code RAFTLOG_} are read
     * @param overrides from {@code --set key=value}
     */
    public static NodeConfig load(@Nullable Path file, Map<String, String> environment, Map<String, String> overrides)
            throws NodeStartException {
        ConfigSource source = new ConfigSource(ConfigKeys.DEFINITIONS.names());
        if (file != null) {
            source.addFile(file);
        }
        source.addEnvironment(environment);
        source.addOverrides(overrides);
        return parse(source.settings());
    }

    /** Creates a configuration from the given values, without reading a file or the environment. */
    public static NodeConfig of(Map<String, String> values) throws NodeStartException {
        return load(null, Map.of(), values);
    }

    private static NodeConfig parse(Map<String, ConfigSource.Setting> settings) throws NodeStartException {
        Map<String, String> set = new LinkedHashMap<>();
        settings.forEach((key, setting) -> set.put(key, setting.value() + " (" + setting.place() + ")"));
        return new Parsed(settings, values(settings)).config(set);
    }

    /** Parses the keys one at a time, so that an error can say where the invalid value was set. */
    private static Map<String, Object> values(Map<String, ConfigSource.Setting> settings) throws NodeStartException {
        Map<String, Object> values = new LinkedHashMap<>();
        for (ConfigDef.ConfigKey key : ConfigKeys.DEFINITIONS.configKeys().values()) {
            ConfigSource.Setting setting = settings.get(key.name);
            if (setting == null && !key.hasDefault()) {
                throw broken(
                        "the configuration lacks " + key.name + ": " + key.documentation,
                        "see its meaning: raftlog config explain " + key.name);
            }
            try {
                ConfigDef one = new ConfigDef().define(key);
                values.putAll(one.parse(setting == null ? Map.of() : Map.of(key.name, setting.value())));
            } catch (ConfigException e) {
                throw broken(
                        (setting == null ? "" : setting.place() + ": ") + e.getMessage(),
                        "see its range: raftlog config explain " + key.name);
            }
        }
        return values;
    }

    /** The parsed values by key. */
    private record Parsed(Map<String, ConfigSource.Setting> settings, Map<String, Object> values) {
        NodeConfig config(Map<String, String> set) throws NodeStartException {
            List<RaftMember> founding = FoundingNodes.parse(text(ConfigKeys.CLUSTER_NODES));
            var addresses = new AddressSettings(settings, founding, number(ConfigKeys.NODE_ID));
            return new NodeConfig(
                    text(ConfigKeys.CLUSTER_ID),
                    number(ConfigKeys.NODE_ID),
                    text(ConfigKeys.NODE_RACK),
                    text(ConfigKeys.NODE_RACK_PREVIOUS),
                    path(ConfigKeys.DATA_DIR),
                    addresses.addresses(),
                    kafka(addresses),
                    addresses.address(ConfigKeys.HTTP_LISTEN),
                    addresses.security(AddressSettings.HTTP),
                    addresses.address(ConfigKeys.CONSOLE_LISTEN).map(listen -> console(listen, addresses)),
                    TlsSettings.parse(settings),
                    OidcSettings.parse(settings),
                    text(ConfigKeys.ADMIN_PASSWORD_FILE).isEmpty()
                            ? Optional.empty()
                            : Optional.of(path(ConfigKeys.ADMIN_PASSWORD_FILE)),
                    ConfigRules.splitUsers(text(ConfigKeys.SUPERUSERS)),
                    ConfigRules.splitUsers(text(ConfigKeys.EXTERNAL_USERS)),
                    founding,
                    ClusterState.valueOf(text(ConfigKeys.CLUSTER_STATE).toUpperCase(Locale.ROOT)),
                    new TopicDefaults(
                            number(ConfigKeys.DEFAULT_PARTITIONS), number(ConfigKeys.DEFAULT_REPLICATION_FACTOR)),
                    new Storage(
                            number(ConfigKeys.SEGMENT_BYTES),
                            number(ConfigKeys.MAX_REPLICAS),
                            new RaftLogPolicy(
                                    number(ConfigKeys.CHECKPOINT_INTERVAL_BYTES),
                                    millis(ConfigKeys.CHECKPOINT_INTERVAL_MS),
                                    longNumber(ConfigKeys.RAFT_LOG_LAG_BYTES))),
                    new Disk(longNumber(ConfigKeys.DISK_FREE_MIN_BYTES), longNumber(ConfigKeys.DISK_BALLAST_BYTES)),
                    RemoteSettings.parse(settings, this::value),
                    new Maintenance(
                            millis(ConfigKeys.RETENTION_CHECK_INTERVAL_MS),
                            millis(ConfigKeys.COMPACTION_CHECK_INTERVAL_MS),
                            longNumber(ConfigKeys.COMPACTION_MAX_BYTES_PER_SECOND),
                            millis(ConfigKeys.SCRUB_INTERVAL_MS),
                            millis(ConfigKeys.PRODUCER_ID_EXPIRATION_MS)),
                    new Timing(
                            millis(ConfigKeys.ELECTION_TIMEOUT_MS),
                            LivenessSettings.of(millis(ConfigKeys.PEER_SILENCE_MS)),
                            millis(ConfigKeys.LEADER_BALANCE_INTERVAL_MS),
                            groups()),
                    new RepairSettings(
                            millis(ConfigKeys.NODE_DOWN_AFTER_MS),
                            (Boolean) value(ConfigKeys.AUTO_BALANCE),
                            millis(ConfigKeys.AUTO_BALANCE_DELAY_MS)),
                    limits(),
                    new TransactionLimits(
                            millis(ConfigKeys.TRANSACTION_MAX_TIMEOUT_MS),
                            millis(ConfigKeys.TRANSACTIONAL_ID_EXPIRATION_MS),
                            bytesOr(
                                    ConfigKeys.TRANSACTIONAL_IDS_MAX_BYTES,
                                    Math.min(
                                            64 << 20,
                                            HeapShare.TRANSACTIONS.bytes() / TransactionLimits.MAX_BYTES_FACTOR))),
                    values,
                    set);
        }

        private Console console(NodeAddress listen, AddressSettings addresses) {
            String access = text(ConfigKeys.CONSOLE_ACCESS);
            String byDefault = listen.isLoopback() ? "change" : "status";
            return new Console(
                    listen,
                    addresses.security(AddressSettings.CONSOLE),
                    access.isEmpty() ? byDefault : access,
                    list(ConfigKeys.CONSOLE_HOSTS),
                    list(ConfigKeys.CONSOLE_PEERS).stream()
                            .map(NodeAddress::parse)
                            .toList(),
                    text(ConfigKeys.CONSOLE_SCHEMA_REGISTRY));
        }

        private List<String> list(String key) {
            return Stream.of(text(key).split(",", -1))
                    .map(String::strip)
                    .filter(name -> !name.isEmpty())
                    .toList();
        }

        private GroupSettings groups() throws NodeStartException {
            Duration sessionTimeout = millis(ConfigKeys.GROUP_SESSION_TIMEOUT_MS);
            Set<String> kafkaKeys = GroupConfigKeys.DEFINITIONS.names();
            var defaults = GroupLimits.ofHeap(Runtime.getRuntime().maxMemory(), number(ConfigKeys.GROUP_MAX_MEMBERS));
            var groups = new GroupSettings(
                    sessionTimeout.dividedBy(10),
                    sessionTimeout,
                    new GroupLimits(
                            numberOr(ConfigKeys.GROUP_MAX_GROUPS, defaults.groups()),
                            defaults.members(),
                            numberOr(ConfigKeys.GROUP_MAX_OFFSETS, defaults.offsets()),
                            bytesOr(ConfigKeys.GROUP_MAX_BYTES, defaults.bytes())),
                    Duration.ofMinutes(number(ConfigKeys.OFFSETS_RETENTION_MINUTES)),
                    kafkaKeys.stream().collect(Collectors.toMap(key -> key, this::number)));
            // Check only if a key was set: the defaults are consistent, and the check loads Kafka's coordinator, which
            // slows down the start.
            Optional<String> changed =
                    kafkaKeys.stream().filter(settings::containsKey).findFirst();
            Optional<String> conflict = changed.flatMap(key -> groups.conflict());
            if (conflict.isPresent()) {
                throw broken(
                        place(changed.get()) + conflict.get(),
                        "change one of the two; see raftlog config explain " + changed.get());
            }
            return groups;
        }

        private int numberOr(String key, long byHeap) {
            return number(key) > 0 ? number(key) : Math.toIntExact(byHeap);
        }

        private long bytesOr(String key, long byHeap) {
            return longNumber(key) > 0 ? longNumber(key) : byHeap;
        }

        private Limits limits() throws NodeStartException {
            int fetch = number(ConfigKeys.FETCH_MAX_BYTES);
            long memory = longNumber(ConfigKeys.FETCH_MEMORY_BYTES);
            if (memory > 0 && fetch > memory) {
                throw broken(
                        place(ConfigKeys.FETCH_MAX_BYTES, ConfigKeys.FETCH_MEMORY_BYTES) + "a response of "
                                + ConfigKeys.FETCH_MAX_BYTES + ", " + fetch + " bytes, would never fit into "
                                + ConfigKeys.FETCH_MEMORY_BYTES + ", " + memory,
                        "raise " + ConfigKeys.FETCH_MEMORY_BYTES + " or lower " + ConfigKeys.FETCH_MAX_BYTES);
            }
            return new Limits(
                    new NodeBudgets.Settings(
                            longNumber(ConfigKeys.MAX_IN_FLIGHT_BYTES),
                            memory,
                            number(ConfigKeys.MAX_CONNECTIONS),
                            number(ConfigKeys.MAX_CONNECTIONS_PER_IP)),
                    millis(ConfigKeys.CONNECTIONS_MAX_IDLE_MS),
                    fetch,
                    longNumber(ConfigKeys.SEED_MAX_BYTES_PER_SECOND));
        }

        private Path path(String key) throws NodeStartException {
            try {
                return Path.of(text(key)).toAbsolutePath().normalize();
            } catch (InvalidPathException e) {
                throw broken(place(key) + e.getMessage(), "set " + key + " to a path");
            }
        }

        private Optional<KafkaListenerConfig> kafka(AddressSettings addresses) throws NodeStartException {
            if (text(ConfigKeys.KAFKA_LISTEN).isBlank()) {
                return Optional.empty();
            }
            return Optional.of(new KafkaListenerConfig(
                    addresses.kafkaListeners(),
                    (Boolean) value(ConfigKeys.AUTO_CREATE_TOPICS),
                    number(ConfigKeys.SOCKET_REQUEST_MAX_BYTES)));
        }

        private String place(String key) {
            ConfigSource.Setting setting = settings.get(key);
            return setting == null ? "" : setting.place() + ": ";
        }

        /** Returns where {@code key} was set or, if it has its default value, where {@code other} was set. */
        private String place(String key, String other) {
            return settings.containsKey(key) ? place(key) : place(other);
        }

        private Object value(String key) {
            Object value = values.get(key);
            if (value == null) {
                throw new AssertionError(key + " has no value");
            }
            return value;
        }

        private String text(String key) {
            return (String) value(key);
        }

        private int number(String key) {
            return (Integer) value(key);
        }

        private Duration millis(String key) {
            return Duration.ofMillis(((Number) value(key)).longValue());
        }

        private long longNumber(String key) {
            return (Long) value(key);
        }
    }
}
