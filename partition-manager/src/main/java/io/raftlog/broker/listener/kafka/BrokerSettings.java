package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ConfigChange;
import io.raftlog.broker.api.ConfigChange.OpType;
import io.raftlog.broker.api.RequestMetadata;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeConfig.Listener;
import io.raftlog.broker.config.TopicDefaultKeys;
import io.raftlog.metadata.ReplicationQuota;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.NodeAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/**
 * The broker configs of this node: the settings of its configuration file, plus their equivalents under Kafka's names,
 * which management UIs and Kafka Connect read. The empty resource name denotes the cluster-wide dynamic configs
 * (KIP-226), which are the defaults for topic settings. Each node also has dynamic replication throttles. All other
 * configs are read-only.
 *
 * <p>Thread-safe.
 */
final class BrokerSettings implements ConfigResources {
    /** Maps the name of a node setting to its name in Kafka, where the two differ. */
    private static final Map<String, String> KAFKA_NAMES = Map.of(
            "node.id", "broker.id",
            "data.dir", "log.dirs",
            "default.partitions", "num.partitions");

    private final KafkaBackend backend;

    BrokerSettings(KafkaBackend backend) {
        this.backend = backend;
    }

    /** Throws {@link InvalidRequestException} unless the name of a resource is this node's id. */
    static void requireThisNode(String name, KafkaBackend backend) {
        if (!name.equals(String.valueOf(backend.nodeId()))) {
            throw new InvalidRequestException("this is node " + backend.nodeId() + ", not \"" + name + "\"");
        }
    }

    @Override
    public CompletableFuture<List<String>> names() {
        return CompletableFuture.completedFuture(backend.brokers().stream()
                .map(broker -> String.valueOf(broker.nodeId()))
                .toList());
    }

    @Override
    public CompletableFuture<List<Setting>> describe(String name, RequestMetadata metadata) {
        if (name.isEmpty()) {
            return metadata.freshImage()
                    .thenApply(fresh -> topicDefaults().stream()
                            .filter(setting -> setting.source() == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG)
                            .map(BrokerSettings::withoutFallbacks)
                            .toList());
        }
        requireThisNode(name, backend);
        SortedMap<String, Setting> settings = new TreeMap<>();
        addFixed(settings);
        addTopicDefaults(settings);
        addConfigured(settings);
        addThrottles(settings);
        return CompletableFuture.completedFuture(List.copyOf(settings.values()));
    }

    /** As in Kafka, the default broker lists only its own value as a synonym. */
    private static Setting withoutFallbacks(Setting setting) {
        return new Setting(
                setting.name(),
                setting.value(),
                setting.source(),
                setting.readOnly(),
                setting.type(),
                setting.documentation(),
                setting.synonyms().subList(0, 1));
    }

    private void addFixed(Map<String, Setting> settings) {
        add(settings, "listeners", listeners(Listener::listen), ConfigDef.Type.LIST, true, null);
        add(settings, "advertised.listeners", listeners(this::advertised), ConfigDef.Type.LIST, true, null);
        add(settings, "process.roles", "broker,controller", ConfigDef.Type.LIST, true, null);
        String rack = backend.rackOf(backend.nodeId());
        add(settings, "broker.rack", rack, ConfigDef.Type.STRING, rack != null, null);
        for (String alwaysOn : List.of("delete.topic.enable", "log.cleaner.enable", "auto.leader.rebalance.enable")) {
            add(settings, alwaysOn, "true", ConfigDef.Type.BOOLEAN, false, null);
        }
    }

    private NodeAddress advertised(Listener listener) {
        return listener.name().equals(backend.listener())
                ? backend.address().get()
                : listener.advertised().orElse(listener.listen());
    }

    private String listeners(Function<Listener, NodeAddress> address) {
        return backend.config().kafka().orElseThrow().listeners().stream()
                .map(listener -> (listener.name().equals(Listener.DEFAULT)
                                ? "PLAINTEXT"
                                : listener.name().toUpperCase(Locale.ROOT))
                        + "://" + address.apply(listener))
                .collect(Collectors.joining(","));
    }

    /** The settings of a topic that sets none, under their names on a broker. */
    private List<Setting> topicDefaults() {
        int replicationFactor = backend.config().topicDefaults().replicationFactor();
        List<Setting> defaults = new ArrayList<>();
        for (Setting each : new TopicSettings(backend).of(Map.of(), replicationFactor)) {
            TopicDefaultKeys.brokerKey(each.name())
                    .ifPresent(name -> defaults.add(new Setting(
                            name,
                            each.value(),
                            each.source(),
                            false,
                            each.type(),
                            each.documentation(),
                            each.synonyms())));
        }
        return defaults;
    }

    private void addTopicDefaults(Map<String, Setting> settings) {
        topicDefaults().forEach(setting -> settings.put(setting.name(), setting));
        // As in Kafka, the names in hours keep the built-in values.
        Map<String, Object> builtIn = TopicConfigs.values(Map.of());
        add(
                settings,
                "log.retention.hours",
                hours(builtIn.get(TopicConfig.RETENTION_MS_CONFIG)),
                ConfigDef.Type.INT,
                false,
                null);
        add(
                settings,
                "log.roll.hours",
                hours(builtIn.get(TopicConfig.SEGMENT_MS_CONFIG)),
                ConfigDef.Type.INT,
                false,
                null);
    }

    static String hours(@Nullable Object milliseconds) {
        return String.valueOf(TimeUnit.MILLISECONDS.toHours(Long.parseLong(String.valueOf(milliseconds))));
    }

    private void addConfigured(Map<String, Setting> settings) {
        NodeConfig config = backend.config();
        for (ConfigDef.ConfigKey key : NodeConfig.definitions().configKeys().values()) {
            String value = ConfigDef.convertToString(config.values().get(key.name), key.type);
            boolean isSet = config.set().containsKey(key.name);
            add(settings, key.name, value, key.type, isSet, key.documentation);
            add(settings, KAFKA_NAMES.getOrDefault(key.name, key.name), value, key.type, isSet, key.documentation);
        }
    }

    private void addThrottles(Map<String, Setting> settings) {
        ConfigSource source = ConfigSource.DYNAMIC_BROKER_CONFIG;
        backend.metadata()
                .image()
                .membership()
                .repair()
                .throttles()
                .getOrDefault(backend.nodeId(), Map.of())
                .forEach((key, rate) -> {
                    List<Synonym> synonyms = List.of(new Synonym(key, rate.toString(), source));
                    settings.put(
                            key, new Setting(key, rate.toString(), source, false, ConfigDef.Type.LONG, null, synonyms));
                });
    }

    private static void add(
            Map<String, Setting> settings,
            String name,
            @Nullable String value,
            ConfigDef.@Nullable Type type,
            boolean isSet,
            @Nullable String documentation) {
        ConfigSource source = isSet ? ConfigSource.STATIC_BROKER_CONFIG : ConfigSource.DEFAULT_CONFIG;
        List<Synonym> synonyms = value == null ? List.of() : List.of(new Synonym(name, value, source));
        settings.put(name, new Setting(name, value, source, true, type, documentation, synonyms));
    }

    /**
     * Changes the cluster's defaults for topics, or this node's throttles. Any other change is refused, except a
     * deletion, which succeeds without effect.
     */
    @Override
    public CompletableFuture<?> alter(
            Caller caller, String name, ConfigChange change, boolean validateOnly, RequestMetadata metadata) {
        if (!name.isEmpty()) {
            requireThisNode(name, backend);
        }
        List<ConfigChange.Operation> dynamic = new ArrayList<>();
        for (ConfigChange.Operation operation : change.operations()) {
            if (name.isEmpty() ? TopicDefaultKeys.topicKey(operation.key()).isPresent() : isThrottle(operation.key())) {
                dynamic.add(operation);
            } else if (operation.type() != OpType.DELETE) {
                throw new InvalidRequestException(whyRefused(operation.key()));
            }
        }
        if (dynamic.isEmpty() && !change.replacesAll()) {
            return CompletableFuture.completedFuture(null);
        }
        var accepted = new ConfigChange(dynamic, change.replacesAll());
        return name.isEmpty()
                ? backend.handlers().configs().alterTopicDefaults(caller, accepted, validateOnly)
                : backend.handlers().configs().alterThrottles(caller, backend.nodeId(), accepted, validateOnly);
    }

    private static boolean isThrottle(String key) {
        return ReplicationQuota.definitions().names().contains(key);
    }

    private static String whyRefused(String key) {
        if (isThrottle(key)) {
            return key + " has no default (set it for each node: --entity-name)";
        }
        return TopicDefaultKeys.topicKey(key).isPresent()
                ? key + " is the same on all nodes (set it for the default broker: --entity-default)"
                : KafkaErrors.message(TopicDefaultKeys.refusal(key));
    }
}
