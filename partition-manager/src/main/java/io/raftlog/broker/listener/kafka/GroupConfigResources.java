package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.config.GroupSettings;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.coordinator.group.GroupConfig;

/**
 * The settings of groups. Their names, defaults and bounds are those of the hosted coordinator.
 * See {@code docs/design/groups.md}.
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
        requireName(groupId);
        Map<String, String> set = backend.metadata().image().groupConfigs().of(groupId);
        AbstractConfig node = settings.coordinatorConfig();
        return CompletableFuture.completedFuture(GroupConfig.CONFIG_DEF.configKeys().values().stream()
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
            String groupId, ConfigChange change, boolean validateOnly, RequestMetadata metadata) {
        return metadata.freshImage().thenCompose(image -> alter(groupId, change, image, validateOnly));
    }

    private CompletableFuture<?> alter(String groupId, ConfigChange change, MetadataImage image, boolean validateOnly) {
        if (image.level() < Commands.GROUP_CONFIGS_LEVEL) {
            throw new InvalidRequestException(
                    "groups have no settings at this cluster level (raftlog cluster upgrade)");
        }
        ConfigChange.Delta delta = change.delta(image.groupConfigs().of(groupId), GroupConfig.CONFIG_DEF);
        requireName(groupId);
        return backend.handlers().groups().alterConfigs(image, groupId, delta.set(), delta.unset(), validateOnly);
    }

    private static void requireName(String groupId) {
        if (groupId.isEmpty()) {
            throw new InvalidRequestException("the group has no name");
        }
    }
}
