package io.raftlog.broker.api;

import com.google.common.collect.Maps;
import io.raftlog.broker.access.Audit;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.config.TopicDefaultKeys;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.ReplicationQuota;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.AlterTopicDefaultsRequest;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.ListGroupConfigsResponse;
import io.raftlog.protocol.v1.SetGroupConfigsRequest;
import io.raftlog.protocol.v1.SetGroupConfigsResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * Reads and changes the settings of topics and groups. They are in the metadata, so any node serves these requests. A
 * change is atomic, and does not overwrite a concurrent change to other keys.
 *
 * <p>Thread-safe.
 */
public final class ConfigHandler {
    /**
     * Limits the size of a response. The number of existing groups is no bound, because even a group that does not
     * exist is described, with its default settings.
     */
    private static final int MAX_DESCRIBED_GROUPS = 2_000;

    private static final ConfigDef TOPIC_DEFINITIONS = TopicConfigs.definitions();

    private final Api api;
    private final MetadataAccess metadata;
    private final TopicHandler topics;
    private final GroupSettings settings;
    private final ConfigCapacity capacity;
    private final Audit audit;

    /** @param capacity limits the memory of all configs; must be the same instance that {@code topics} uses */
    public ConfigHandler(
            Api api,
            MetadataAccess metadata,
            TopicHandler topics,
            GroupSettings settings,
            ConfigCapacity capacity,
            Audit audit) {
        this.api = api;
        this.metadata = metadata;
        this.topics = topics;
        this.settings = settings;
        this.capacity = capacity;
        this.audit = audit;
    }

    /** Finds the topic whose settings a request describes. */
    public CompletableFuture<RegisteredTopic> topic(String name, RequestMetadata request) {
        RequestException.throwIfPresent(Names.check("topic name", name));
        return request.image(local -> local.topic(name).isPresent())
                .thenApply(image -> metadata.requireTopic(name, image));
    }

    /**
     * Changes the settings of a topic. Fails unless the node is ready. Readiness is checked here instead of in
     * {@link Api}, because the same request can also change log levels, which must work on a node that cannot start.
     */
    public CompletableFuture<?> alterTopic(
            Caller caller, String name, ConfigChange change, boolean validateOnly, RequestMetadata request) {
        RequestException.throwIfPresent(api.notReady(caller));
        return request.image(local -> !change.isRelative() && local.topic(name).isPresent())
                .thenCompose(image -> topics.alter(caller, topicChange(name, change, validateOnly, image), List.of()));
    }

    private AlterTopicRequest topicChange(String name, ConfigChange change, boolean validateOnly, MetadataImage image) {
        Optional<RegisteredTopic> topic = image.topic(name);
        ConfigChange.Delta delta =
                change.delta(topic.isPresent() ? topic.get().configs() : Map.of(), TOPIC_DEFINITIONS);
        if (topic.isEmpty()) {
            // As in Kafka, the error for an invalid name or value takes precedence over the error for a missing topic.
            requireName("topic", name);
            RequestException.throwIfPresent(Names.check("topic name", name));
            RequestException.throwIfPresent(TopicConfigs.check(delta.set(), 1));
        }
        RegisteredTopic known = metadata.requireTopic(name, image);
        // A tool that replaces all settings repeats the internal ones, or does not know them. Neither is a change.
        Predicate<String> isChanged = key -> !change.replacesAll()
                || !InternalState.TOPIC_CONFIGS.contains(key)
                || (delta.set().containsKey(key)
                        && !Objects.equals(delta.set().get(key), known.configs().get(key)));
        return AlterTopicRequest.newBuilder()
                .setName(known.name())
                .putAllSetConfigs(Maps.filterKeys(delta.set(), isChanged::test))
                .addAllUnsetConfigs(delta.unset().stream().filter(isChanged).toList())
                .setDryRun(validateOnly)
                .build();
    }

    /** The cluster's defaults for topics, including every change acknowledged before this call. */
    public CompletableFuture<Map<String, String>> topicDefaults() {
        return metadata.freshImage().thenApply(MetadataImage::topicDefaults);
    }

    /** Changes the cluster's defaults for topics, and returns all of them. */
    public CompletableFuture<Map<String, String>> alterTopicDefaults(Caller caller, AlterTopicDefaultsRequest request) {
        List<ConfigChange.Operation> operations = new ArrayList<>();
        request.getSetConfigsMap()
                .forEach((key, value) ->
                        operations.add(new ConfigChange.Operation(ConfigChange.OpType.SET, key, value)));
        request.getUnsetConfigsList()
                .forEach(key -> operations.add(new ConfigChange.Operation(ConfigChange.OpType.DELETE, key, null)));
        return alterTopicDefaults(caller, new ConfigChange(operations, false), request.getDryRun());
    }

    /** @param change has keys for which {@link TopicDefaultKeys#topicKey} is present, or is refused */
    public CompletableFuture<Map<String, String>> alterTopicDefaults(
            Caller caller, ConfigChange change, boolean validateOnly) {
        RequestException.throwIfPresent(api.notReady(caller));
        var ofTopics = new ConfigChange(
                change.operations().stream()
                        .map(each -> new ConfigChange.Operation(
                                each.type(),
                                TopicDefaultKeys.topicKey(each.key())
                                        .orElseThrow(() -> new RequestException(TopicDefaultKeys.refusal(each.key()))),
                                each.value()))
                        .toList(),
                change.replacesAll());
        return topicDefaults()
                .thenCompose(before -> {
                    ConfigChange.Delta delta = ofTopics.delta(before, TOPIC_DEFINITIONS);
                    RequestException.throwIfPresent(topics.checkHonoured(delta.set()));
                    return metadata.changeTopics(Commands.alterTopicDefaults(delta.set(), delta.unset()), validateOnly)
                            .whenComplete((image, failure) -> {
                                if (!validateOnly) {
                                    audit.attempted(caller, "AlterTopicDefaults", effects(delta), failure);
                                }
                            });
                })
                .thenApply(MetadataImage::topicDefaults);
    }

    /** The line of the permission names only the cluster, although a default can delete the records of every topic. */
    private static List<String> effects(ConfigChange.Delta delta) {
        List<String> effects = new ArrayList<>();
        delta.set().forEach((key, value) -> effects.add("set the default " + key + "=" + value));
        delta.unset().forEach(key -> effects.add("removed the default " + key));
        return effects;
    }

    /** Sets or deletes the {@linkplain ReplicationQuota replication throttles} of a node. */
    public CompletableFuture<?> alterThrottles(Caller caller, int nodeId, ConfigChange change, boolean validateOnly) {
        RequestException.throwIfPresent(api.notReady(caller));
        ConfigChange.Delta delta = change.delta(Map.of(), ReplicationQuota.definitions());
        Map<String, Long> rates = new TreeMap<>();
        for (ReplicationQuota quota : ReplicationQuota.values()) {
            String key = quota.rateKey();
            String value = delta.set().get(key);
            if (value != null) {
                rates.put(key, parseRate(key, value));
            } else if (delta.unset().contains(key) || change.replacesAll()) {
                rates.put(key, 0L);
            }
        }
        return metadata.change(Commands.throttleNode(nodeId, rates), validateOnly);
    }

    private static long parseRate(String key, String value) {
        try {
            return (Long) Objects.requireNonNull(
                    ReplicationQuota.definitions().parse(Map.of(key, value)).get(key));
        } catch (ConfigException e) {
            throw RequestException.invalid(String.valueOf(e.getMessage()));
        }
    }

    /** Refuses a request that describes the settings of too many groups. */
    public static Optional<Refusal> checkDescribedGroups(long count) {
        return count > MAX_DESCRIBED_GROUPS
                ? Optional.of(Refusal.of(
                        ErrorCode.LIMIT_EXCEEDED,
                        "describe at most " + MAX_DESCRIBED_GROUPS + " groups in one request"))
                : Optional.empty();
    }

    /** The settings that were set for a group, in this node's copy of the metadata. The group need not exist. */
    public Map<String, String> ofGroup(String groupId) {
        requireName("group", groupId);
        return metadata.image().groupConfigs().of(groupId);
    }

    /** Lists the settings of all groups, including every change acknowledged before this call. */
    public CompletableFuture<ListGroupConfigsResponse> listGroups() {
        return metadata.freshImage().thenApply(image -> {
            var response = ListGroupConfigsResponse.newBuilder();
            image.groupConfigs()
                    .byGroup()
                    .forEach((id, configs) ->
                            response.addGroupsBuilder().setGroupId(id).putAllConfigs(configs));
            return response.build();
        });
    }

    /** Sets the given settings of a group and keeps its other settings. */
    public CompletableFuture<SetGroupConfigsResponse> setGroup(SetGroupConfigsRequest request) {
        String groupId = request.getGroup().getGroupId();
        RequestException.throwIfPresent(Names.checkId("group id", groupId));
        Set<String> unset = new HashSet<>(request.getUnsetList());
        unset.removeAll(request.getGroup().getConfigsMap().keySet());
        return metadata.freshImage()
                .thenCompose(
                        image -> alterGroup(image, groupId, request.getGroup().getConfigsMap(), unset, false))
                .thenApply(done -> SetGroupConfigsResponse.getDefaultInstance());
    }

    /** Changes the settings of a group, which need not exist. */
    public CompletableFuture<?> alterGroup(
            String groupId, ConfigChange change, boolean validateOnly, RequestMetadata request) {
        return request.freshImage().thenCompose(image -> {
            ConfigChange.Delta delta = change.delta(image.groupConfigs().of(groupId), GroupSettings.definitions());
            requireName("group", groupId);
            return alterGroup(image, groupId, delta.set(), delta.unset(), validateOnly);
        });
    }

    private CompletableFuture<?> alterGroup(
            MetadataImage image, String groupId, Map<String, String> set, Set<String> unset, boolean validateOnly) {
        Map<String, String> before = image.groupConfigs().of(groupId);
        Map<String, String> after = new HashMap<>(before);
        after.keySet().removeAll(unset);
        after.putAll(set);
        RequestException.throwIfPresent(settings.check(after));
        Command change = Commands.alterGroupConfigs(
                groupId, set, unset, settings.limits().groups());
        return capacity.admit(
                metadata.image(),
                groupId,
                before,
                after,
                () -> validateOnly ? CompletableFuture.completedFuture(image) : metadata.change(change));
    }

    private static void requireName(String type, String name) {
        if (name.isEmpty()) {
            throw RequestException.invalid("the " + type + " has no name");
        }
    }
}
