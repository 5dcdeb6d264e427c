package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ConfigChange;
import io.raftlog.broker.api.RequestMetadata;
import io.raftlog.broker.config.GroupSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.coordinator.group.GroupConfig;

/**
 * The settings of groups. Their names, defaults and bounds are those of the hosted coordinator.
 *
 * <p>Thread-safe.
 */
final class GroupConfigResources implements ConfigResources {
    private final KafkaBackend backend;
    private final GroupSettings settings;

    GroupConfigResources(KafkaBackend backend) {
        this.backend = backend;
        this.settings = backend.config().timing().groups();
    }

    @Override
    public CompletableFuture<Set<String>> names() {
        return CompletableFuture.completedFuture(
                backend.metadata().image().groupConfigs().byGroup().keySet());
    }

    @Override
    public CompletableFuture<List<Setting>> describe(String groupId, RequestMetadata metadata) {
        Map<String, String> set = backend.handlers().configs().ofGroup(groupId);
        AbstractConfig node = settings.coordinatorConfig();
        return CompletableFuture.completedFuture(GroupSettings.definitions().configKeys().values().stream()
                .map(key -> setting(key, set, node))
                .toList());
    }

    private Setting setting(ConfigDef.ConfigKey key, Map<String, String> set, AbstractConfig node) {
        List<Synonym> synonyms = new ArrayList<>();
        if (set.containsKey(key.name)) {
            Object value = ConfigDef.parseType(key.name, set.get(key.name), key.type);
            synonyms.add(new Synonym(key.name, String.valueOf(value), ConfigSource.GROUP_CONFIG));
        }
        Optional<String> ofNode = GroupConfig.brokerSynonym(key.name);
        String name = ofNode.orElse(key.name);
        synonyms.add(new Synonym(
                name,
                String.valueOf(ofNode.isPresent() ? node.values().get(name) : key.defaultValue),
                backend.config().set().containsKey(name)
                        ? ConfigSource.STATIC_BROKER_CONFIG
                        : ConfigSource.DEFAULT_CONFIG));
        Synonym effective = synonyms.get(0);
        return new Setting(
                key.name, effective.value(), effective.source(), false, key.type, key.documentation, synonyms);
    }

    @Override
    public CompletableFuture<?> alter(
            Caller caller, String groupId, ConfigChange change, boolean validateOnly, RequestMetadata metadata) {
        return backend.handlers().configs().alterGroup(groupId, change, validateOnly, metadata);
    }
}
