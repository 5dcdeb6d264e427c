package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ConfigChange;
import io.raftlog.broker.api.RequestMetadata;
import io.raftlog.broker.config.TopicDefaultKeys;
import io.raftlog.metadata.TopicConfigs;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.jspecify.annotations.Nullable;

/**
 * The config resources for topics. A config that was set explicitly is reported with its value even if it has no effect
 * in raftlog, because declarative tools would otherwise set it again on every run.
 *
 * <p>Thread-safe.
 */
final class TopicSettings implements ConfigResources {
    private static final ConfigDef DEFINITIONS = TopicConfigs.definitions();

    private final KafkaBackend backend;
    private final Map<String, String> nodeDefaults;

    TopicSettings(KafkaBackend backend) {
        this.backend = backend;
        this.nodeDefaults = backend.metadata().topicDefaults();
    }

    @Override
    public CompletableFuture<Set<String>> names() {
        return CompletableFuture.completedFuture(
                backend.metadata().image().topics().keySet());
    }

    @Override
    public CompletableFuture<List<Setting>> describe(String name, RequestMetadata metadata) {
        return backend.handlers()
                .configs()
                .topic(name, metadata)
                .thenApply(topic -> of(topic.configs(), topic.replicationFactor()));
    }

    /** Returns all configs of a topic, sorted by name. {@code set} holds the values that override the defaults. */
    List<Setting> of(Map<String, String> set, int replicationFactor) {
        Map<String, Object> defaults =
                TopicConfigs.values(TopicConfigs.effective(Map.of(), replicationFactor, nodeDefaults));
        Map<String, Object> values = TopicConfigs.values(set);
        Map<String, String> ofCluster = backend.metadata().image().topicDefaults();
        return DEFINITIONS.configKeys().values().stream()
                .filter(key -> set.containsKey(key.name)
                        || !(key.internalConfig || TopicConfigs.NOT_IN_KAFKA.contains(key.name)))
                .sorted(Comparator.comparing(key -> key.name))
                .map(key -> setting(key, set.containsKey(key.name), values, ofCluster.get(key.name), defaults))
                .toList();
    }

    /** @param ofCluster the default of the cluster; null if it has none */
    private Setting setting(
            ConfigDef.ConfigKey key,
            boolean isSet,
            Map<String, Object> values,
            @Nullable String ofCluster,
            Map<String, Object> defaults) {
        String defaultValue = ConfigDef.convertToString(defaults.get(key.name), key.type);
        String value = isSet
                ? ConfigDef.convertToString(values.get(key.name), key.type)
                : ofCluster != null
                        ? ConfigDef.convertToString(ConfigDef.parseType(key.name, ofCluster, key.type), key.type)
                        : defaultValue;
        ConfigSource defaultSource =
                nodeDefaults.containsKey(key.name) && backend.config().set().containsKey(key.name)
                        ? ConfigSource.STATIC_BROKER_CONFIG
                        : ConfigSource.DEFAULT_CONFIG;
        List<Synonym> synonyms = new ArrayList<>();
        if (isSet) {
            synonyms.add(new Synonym(key.name, value, ConfigSource.TOPIC_CONFIG));
        }
        if (ofCluster != null) {
            synonyms.add(new Synonym(
                    TopicDefaultKeys.brokerKey(key.name).orElse(key.name),
                    ofCluster,
                    ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG));
        }
        // List the broker config as a synonym only if there is exactly one. If it exists in several units (ms, minutes,
        // hours), Kafka lists them only while one is set.
        List<ConfigSynonym> brokerSynonyms =
                ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS.getOrDefault(key.name, List.of());
        if (brokerSynonyms.size() == 1) {
            synonyms.add(new Synonym(brokerSynonyms.get(0).name(), defaultValue, defaultSource));
        } else if (ofCluster != null && brokerSynonyms.size() > 1) {
            String last = brokerSynonyms.getLast().name();
            synonyms.add(new Synonym(
                    last, last.endsWith(".hours") ? BrokerSettings.hours(defaultValue) : defaultValue, defaultSource));
        }
        ConfigSource source = isSet
                ? ConfigSource.TOPIC_CONFIG
                : ofCluster != null ? ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG : defaultSource;
        return new Setting(key.name, value, source, false, key.type, key.documentation, synonyms);
    }

    @Override
    public CompletableFuture<?> alter(
            Caller caller, String name, ConfigChange change, boolean validateOnly, RequestMetadata metadata) {
        return backend.handlers().configs().alterTopic(caller, name, change, validateOnly, metadata);
    }
}
