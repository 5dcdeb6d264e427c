package io.raftlog.broker.api;

import static io.raftlog.broker.access.Permission.Operation.WRITE;

import com.google.common.collect.Sets;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.config.NodeConfig.TopicDefaults;
import io.raftlog.broker.config.RemoteSettings;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TieringConfigs;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.AlterTopicResponse;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Creates, alters and deletes topics. A future completes once this node's copy of the metadata shows the change.
 *
 * <p>Thread-safe.
 */
public final class TopicHandler {
    /** The cluster level from which a deletion names the nodes that may miss it. */
    private static final int SILENT_NODES_LEVEL = 3;

    /** A shorter silence is often a pause, which must not skew a topic's placement for good. */
    private static final long MIN_SILENCE_MS = 3_000;

    private final TopicDefaults defaults;
    private final MetadataAccess metadata;
    private final MetadataHandler describer;
    private final InstantSource clock;
    private final boolean hasBucket;
    private final ConfigCapacity capacity;
    private final Authorizer authorizer;
    private final Supplier<List<PeerHealth>> peers;

    public TopicHandler(
            TopicDefaults defaults,
            MetadataAccess metadata,
            MetadataHandler describer,
            ConfigCapacity capacity,
            Authorizer authorizer,
            Supplier<List<PeerHealth>> peers,
            InstantSource clock,
            boolean hasBucket) {
        this.authorizer = authorizer;
        this.peers = peers;
        this.capacity = capacity;
        this.defaults = defaults;
        this.metadata = metadata;
        this.describer = describer;
        this.clock = clock;
        this.hasBucket = hasBucket;
    }

    /** Refuses new values of settings that raftlog, or this cluster, cannot honour. */
    Optional<Refusal> checkHonoured(Map<String, String> set) {
        return TieringConfigs.enables(set) && !hasBucket
                ? Optional.of(new Refusal(
                        ErrorCode.INVALID_CONFIG,
                        "tiered storage needs a bucket, and this node has none",
                        "keep the topic on the disks with -c remote.storage.enable=false, or set " + RemoteSettings.URL
                                + " on all nodes: raftlog config explain " + RemoteSettings.URL))
                : TopicConfigs.checkHonoured(set);
    }

    /** @param assignments the nodes of each partition, the preferred leader first; empty to let the cluster choose */
    public CompletableFuture<CreateTopicResponse> create(
            Caller caller, CreateTopicRequest request, List<List<Integer>> assignments) {
        RequestException.throwIfPresent(checkHonoured(request.getConfigsMap()));
        requireMirror(
                caller,
                "CreateTopic",
                internal(request.getConfigsMap(), request.getConfigsMap().keySet()));
        UUID id = PartitionId.toTopicId(UUID.randomUUID());
        Command command = forPlacement(
                caller,
                Commands.createTopic(
                        id,
                        request.getName(),
                        request.getPartitions() == 0 ? defaults.partitions() : request.getPartitions(),
                        request.getReplicationFactor() == 0
                                ? defaults.replicationFactor()
                                : request.getReplicationFactor(),
                        request.getConfigsMap(),
                        clock.millis(),
                        assignments));
        CompletableFuture<MetadataImage> created = capacity.admit(
                metadata.image(),
                request.getName(),
                Map.of(),
                request.getConfigsMap(),
                () -> metadata.changeTopics(command, request.getDryRun()));
        return created.thenApply(image -> {
            RegisteredTopic topic = image.topic(id)
                    .orElseThrow(() -> new RequestException(
                            ErrorCode.UNKNOWN_TOPIC,
                            "topic \"" + request.getName() + "\" was created, and deleted at once by another client",
                            ""));
            return CreateTopicResponse.newBuilder()
                    .setTopic(describer.describe(image, topic))
                    .build();
        });
    }

    /** The internal settings among these keys, except for the mark of a restore in {@code configs}. */
    private static Set<String> internal(Map<String, String> configs, Collection<String> keys) {
        return Sets.filter(
                InternalState.TOPIC_CONFIGS,
                key -> keys.contains(key)
                        && !(key.equals(TopicConfigs.MIRROR_SOURCE)
                                && InternalState.isRestoreMark(configs.getOrDefault(key, ""))));
    }

    /** Throws if these internal settings change, and the caller may not run a mirror. */
    private void requireMirror(Caller caller, String request, Set<String> changed) {
        if (changed.isEmpty()) {
            return;
        }
        Denials denials = authorizer.check(caller, request, List.of(WRITE.topic(InternalState.MIRROR_TOPIC)));
        if (!denials.isEmpty()) {
            Refusal denial = denials.first();
            throw new RequestException(
                    denial.code(),
                    "only a mirror may change " + String.join(" and ", new TreeSet<>(changed)) + ", and "
                            + denial.message(),
                    "leave that to raftlog mirror; for the user of a mirror, " + denial.hint());
        }
    }

    /** Adds what the placement of new replicas needs, and only this node knows. */
    private Command forPlacement(Caller caller, Command topicChange) {
        List<Integer> silent = peers.get().stream()
                .filter(peer -> peer.state() == PeerHealth.State.SUSPECTED && peer.heartbeatAgeMs() >= MIN_SILENCE_MS)
                .map(PeerHealth::nodeId)
                .toList();
        return Commands.placedFor(authorizer.owner(caller), silent, topicChange);
    }

    /** @param assignments the nodes of each new partition, as for {@link #create} */
    public CompletableFuture<AlterTopicResponse> alter(
            Caller caller, AlterTopicRequest request, List<List<Integer>> assignments) {
        return metadata.topic(request.getName()).thenCompose(topic -> {
            RequestException.throwIfPresent(checkHonoured(request.getSetConfigsMap()));
            requireMirror(
                    caller,
                    "AlterTopic",
                    Sets.union(
                            Sets.intersection(
                                    InternalState.TOPIC_CONFIGS,
                                    request.getSetConfigsMap().keySet()),
                            internal(topic.configs(), request.getUnsetConfigsList())));
            Map<String, String> after = new HashMap<>(topic.configs());
            request.getUnsetConfigsList().forEach(after::remove);
            after.putAll(request.getSetConfigsMap());
            Command command = forPlacement(
                    caller,
                    Commands.alterTopic(
                            topic.id(),
                            request.getSetConfigsMap(),
                            new TreeSet<>(request.getUnsetConfigsList()),
                            request.getPartitions(),
                            request.getAcceptKeyOrderBreak(),
                            assignments));
            CompletableFuture<MetadataImage> changed = capacity.admit(
                    metadata.image(),
                    topic.name(),
                    topic.configs(),
                    after,
                    () -> metadata.changeTopics(command, request.getDryRun()));
            return changed.thenApply(image -> {
                RegisteredTopic altered = image.topic(topic.id())
                        .orElseThrow(() -> new RequestException(metadata.unknownTopic(topic.name(), image)));
                return AlterTopicResponse.newBuilder()
                        .setTopic(describer.describe(image, altered))
                        .build();
            });
        });
    }

    /** Deletes a topic, and returns it. Each node deletes the records as soon as it sees the change. */
    public CompletableFuture<RegisteredTopic> delete(String name, boolean dryRun) {
        // Update the image with a barrier entry first. If the topic was deleted and recreated, a stale image may still
        // have the old one. Deleting that would report success, but leave the new topic in place. The barrier is
        // proposed directly, because freshImage() is rate-limited.
        return metadata.topic(name)
                .thenCompose(known -> metadata.change(Commands.barrier()))
                .thenCompose(image -> delete(metadata.requireTopic(name, image), dryRun));
    }

    /**
     * Deletes a topic by id. Unlike {@link #delete(String, boolean)}, it cannot delete a recreated topic with the same
     * name.
     */
    public CompletableFuture<RegisteredTopic> delete(UUID id) {
        return metadata.topic(id).thenCompose(topic -> delete(topic, false));
    }

    private CompletableFuture<RegisteredTopic> delete(RegisteredTopic topic, boolean dryRun) {
        List<Integer> silent = peers.get().stream()
                .filter(peer -> peer.state() != PeerHealth.State.HEARD
                        && metadata.image().level() >= SILENT_NODES_LEVEL)
                .map(PeerHealth::nodeId)
                .toList();
        return metadata.change(Commands.deleteTopic(topic.id(), silent), dryRun).thenApply(image -> topic);
    }
}
