package io.raftlog.tools.backup;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Group;
import io.raftlog.tools.backup.Manifest.GroupOffset;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/**
 * Restores a backup to a cluster on which the backup's topics do not exist yet. Records keep their original offsets, so
 * committed offsets remain valid. If the cluster refuses a topic, partition or group, the rest is still restored.
 *
 * <p>Confined to one thread.
 */
public final class Restore {
    /**
     * The options of a restore.
     *
     * @param topics the names of the topics to restore; empty for all topics
     * @param replicas the replication factor; 0 for the original one, limited by the number of nodes
     * @param configs settings that override those in the backup, for every topic
     * @param resume whether to resume an interrupted restore, in which case the topics may already exist
     * @param renames maps a topic's name in the backup to its name on the cluster
     * @param skipInvalidBatches whether an invalid batch is skipped, which leaves its offsets empty
     * @param withAccess whether a restore of all topics includes users, ACLs and quotas
     */
    public record Options(
            Set<String> topics,
            int replicas,
            Map<String, String> configs,
            boolean resume,
            Map<String, String> renames,
            boolean skipInvalidBatches,
            boolean withAccess) {
        /** Restores the whole backup unchanged. */
        public static final Options DEFAULT = new Options(Set.of(), 0, Map.of(), false, Map.of(), false, true);
    }

    /**
     * How a topic will be restored.
     *
     * @param name the topic's name on the cluster
     * @param retention how long the topic keeps records; zero if unlimited
     * @param expiredBytes the size of the files whose records are all past the retention
     */
    public record TopicPlan(Topic topic, String name, int replicas, Duration retention, long expiredBytes) {}

    /**
     * The maximum size of one offset commit. A limit is needed because the group coordinator writes each commit as a
     * single batch.
     */
    private static final int MAX_COMMIT_BYTES = 256 << 10;

    /** An upper estimate of the bytes that one committed offset takes in a commit, not counting its strings. */
    private static final int OFFSET_BYTES = 100;

    private final RaftlogClient client;
    private final Path backup;
    private final Manifest manifest;
    private final Options options;
    private final Refusals refusals = new Refusals();

    /**
     * Reads the manifest of the backup to restore.
     *
     * @param folder a backup, or a folder of backups, of which the newest is used
     */
    public Restore(RaftlogClient client, Path folder, Options options) throws IOException {
        this.client = client;
        this.backup = BackupFolder.find(folder);
        this.options = options;
        Manifest all = Manifest.read(backup);
        Set<String> missing = new HashSet<>(options.topics());
        missing.addAll(options.renames().keySet());
        all.topics().forEach(topic -> missing.remove(topic.name()));
        if (!missing.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.UNKNOWN_TOPIC,
                    "the backup " + backup + " has no topic " + String.join(", ", missing),
                    "it has: " + all.topics().stream().map(Topic::name).collect(Collectors.joining(", ")));
        }
        this.manifest = options.topics().isEmpty() ? all : all.only(options.topics());
        Set<String> names = new HashSet<>();
        for (Topic topic : manifest.topics()) {
            if (!names.add(nameOf(topic))) {
                throw CommandFailure.usage(
                        "two topics would be restored as " + nameOf(topic), "give each its own name with --rename");
            }
        }
    }

    private String nameOf(Topic topic) {
        return options.renames().getOrDefault(topic.name(), topic.name());
    }

    public Path backup() {
        return backup;
    }

    public Manifest manifest() {
        return manifest;
    }

    /**
     * Returns the topics that would be restored, and changes nothing. {@link #requireNoRefusals} reports the topics
     * that the cluster refuses.
     */
    public List<TopicPlan> plan() throws Exception {
        requireFiles();
        ClusterDescription cluster = Workers.await(client.admin().describeCluster());
        requireNewestLevel(cluster);
        requireNoMembers();
        Set<String> existing = Workers.await(client.admin().copies().topics()).stream()
                .map(io.raftlog.client.admin.Topic::name)
                .collect(Collectors.toSet());
        List<TopicPlan> planned = new ArrayList<>();
        for (Topic topic : manifest.topics()) {
            int replicas = options.replicas() > 0
                    ? options.replicas()
                    : oddAtMost(Math.min(topic.replicas(), cluster.nodes().size()));
            if (existing.contains(nameOf(topic))) {
                if (!options.resume()) {
                    throw exists(nameOf(topic));
                }
                planned.add(new TopicPlan(topic, nameOf(topic), replicas, Duration.ZERO, 0));
            } else {
                create(topic, replicas, ChangeMode.DRY_RUN)
                        .ifPresent(created -> planned.add(planned(topic, replicas, created)));
            }
        }
        return planned;
    }

    /** The users, ACLs and quotas that are restored; empty if there are none. */
    public Optional<AccessCopy> access() {
        return manifest.access().filter(access -> options.withAccess() && !access.isEmpty());
    }

    /** Restores users, ACLs and quotas, or only checks them. Returns notes for the operator. */
    public List<String> restoreAccess(ChangeMode mode) throws Exception {
        Optional<AccessCopy> access = access();
        return access.isEmpty()
                ? List.of()
                : access.get().restore(client.admin().security(), mode, refusals);
    }

    /** Fails if the cluster has refused a part of the plan. */
    public void requireNoRefusals() {
        refusals.throwIfAny("the cluster refuses a part of the backup", "--apply restores the rest");
    }

    /** Creates the topic, or only validates it in a dry run. Returns empty if the cluster refuses the topic. */
    private Optional<io.raftlog.client.admin.Topic> create(Topic topic, int replicas, ChangeMode mode)
            throws Exception {
        var created = refusals.attempt(
                "topic " + topic.name(),
                () -> Workers.await(
                        client.admin().createTopic(withoutClusterDefaults(newTopic(topic, replicas)), mode)));
        if (created.isEmpty()) {
            refusals.advise("--rename OLD=NEW gives a topic another name, --config KEY=VALUE another setting");
        }
        return created;
    }

    /** Overrides this cluster's defaults with the values that the topic had. They could delete or compact its records. */
    private NewTopic withoutClusterDefaults(NewTopic topic) throws Exception {
        var planned = Workers.await(client.admin().createTopic(topic, ChangeMode.DRY_RUN));
        Map<String, String> builtIn = TopicConfigs.effective(Map.of(), planned.replicationFactor(), Map.of());
        builtIn.keySet().retainAll(Backup.configsOf(planned).keySet());
        return topic.withConfigs(TopicConfigs.inherit(topic.configs(), builtIn));
    }

    private static int oddAtMost(int count) {
        return count % 2 == 0 ? count - 1 : count;
    }

    private NewTopic newTopic(Topic topic, int replicas) {
        Map<String, String> configs = new HashMap<>(topic.configs());
        // A backup may have values that its cluster stored without effect. Restore the ones that were in effect.
        configs.computeIfPresent(
                "max.message.bytes",
                (key, value) -> TopicConfigs.checkHonoured(Map.of(key, value)).isEmpty()
                        ? value
                        : String.valueOf(RecordBatch.MAX_BYTES));
        configs.entrySet()
                .removeIf(config ->
                        TopicConfigs.checkHonoured(Map.ofEntries(config)).isPresent());
        configs.putAll(options.configs());
        return NewTopic.of(nameOf(topic))
                .withPartitions(topic.partitions().size())
                .withReplicationFactor(replicas)
                .withConfigs(configs);
    }

    private static TopicPlan planned(Topic topic, int replicas, io.raftlog.client.admin.Topic created) {
        long retentionMs =
                created.effectiveConfigs().getOrDefault("cleanup.policy", "").contains("delete")
                        ? Long.parseLong(created.effectiveConfigs().getOrDefault("retention.ms", "-1"))
                        : -1;
        long expired = Instant.now().toEpochMilli() - retentionMs;
        return new TopicPlan(
                topic,
                created.name(),
                replicas,
                Duration.ofMillis(Math.max(0, retentionMs)),
                retentionMs < 0
                        ? 0
                        : topic.files()
                                .filter(file -> file.newest() < expired)
                                .mapToLong(RecordFile::bytes)
                                .sum());
    }

    private CommandFailure exists(String name) {
        return CommandFailure.of(
                ErrorCode.TOPIC_EXISTS,
                "topic " + name + " exists on the cluster " + client.clusterId(),
                "restore to a new cluster, choose other topics with --topic, or another name with --rename",
                "or delete this one first:  " + ShellCommand.of("topic delete", name),
                "if a restore was interrupted, --continue completes it");
    }

    private void requireFiles() throws IOException {
        for (Topic topic : manifest.topics()) {
            for (Partition partition : topic.partitions()) {
                for (RecordFile file : partition.files()) {
                    Path path = BackupFolder.child(
                            BackupFolder.of(backup, topic.name(), partition.partition()), file.name());
                    long size = Files.exists(path) ? Files.size(path) : -1;
                    if (size != file.bytes()) {
                        throw CommandFailure.failed(
                                path + (size < 0 ? " is missing" : " has " + size + " bytes, not " + file.bytes()),
                                "use another backup");
                    }
                }
            }
        }
    }

    private static void requireNewestLevel(ClusterDescription cluster) {
        for (ClusterDescription.Node node : cluster.nodes()) {
            NodeStatus status = node.status().orElse(null);
            if (status != null && status.clusterLevel() < status.newestLevel()) {
                throw CommandFailure.of(
                        ErrorCode.LEVEL_TOO_LOW,
                        "the cluster is being upgraded: it is at level " + status.clusterLevel(),
                        "finish that first:  raftlog cluster upgrade");
            }
        }
    }

    private void requireNoMembers() throws Exception {
        Set<String> restored = manifest.groups().stream().map(Group::id).collect(Collectors.toSet());
        for (GroupListing group : Workers.await(client.admin().listGroups())) {
            if (group.members() > 0 && restored.contains(group.groupId())) {
                throw CommandFailure.of(
                        ErrorCode.GROUP_NOT_EMPTY,
                        "group " + Names.printable(group.groupId())
                                + " has running members, and its offsets are to be restored",
                        "stop them until the restore is done");
            }
        }
    }

    /**
     * Restores users, ACLs and quotas, creates the topics, writes their records, and restores the groups' offsets and
     * settings. The ACLs come first, so that they apply from the first record on. Throws at the end if anything was
     * refused, here or in {@link #plan}.
     *
     * @param onWritten called by several threads with the number of bytes of each append
     * @param warnings called by several threads for each skipped batch, and for the notes of {@link #restoreAccess}
     */
    public void apply(List<TopicPlan> planned, IntConsumer onWritten, Consumer<String> warnings) throws Exception {
        restoreAccess(ChangeMode.APPLY).forEach(warnings);
        Map<String, UUID> existing = Workers.await(client.admin().copies().topics()).stream()
                .collect(Collectors.toMap(io.raftlog.client.admin.Topic::name, io.raftlog.client.admin.Topic::id));
        long producerId = Workers.await(client.admin().copies().newProducerId());
        Map<String, UUID> ids = new HashMap<>();
        List<Callable<Void>> tasks = new ArrayList<>();
        for (TopicPlan each : planned) {
            Topic topic = each.topic();
            UUID id = existing.containsKey(each.name())
                    ? existing.get(each.name())
                    : create(topic, each.replicas(), ChangeMode.APPLY)
                            .map(io.raftlog.client.admin.Topic::id)
                            .orElse(null);
            if (id == null) {
                continue;
            }
            ids.put(topic.name(), id);
            for (Partition partition : topic.partitions()) {
                var name = new TopicPartition(each.name(), partition.partition());
                var restore = new PartitionRestore(
                        client, new PartitionId(id, partition.partition()), name, producerId, onWritten);
                Path files = BackupFolder.of(backup, topic.name(), partition.partition());
                tasks.add(() -> {
                    refusals.run(
                            "partition " + name,
                            () -> restore.run(partition, files, invalid -> shouldSkip(invalid, warnings)));
                    return null;
                });
            }
        }
        Workers.run(tasks);
        for (Group group : manifest.only(ids.keySet()).groups()) {
            refusals.run("group \"" + Names.printable(group.id()) + "\"", () -> commit(group, ids));
        }
        setGroupConfigs();
        refusals.throwIfAny(
                "the backup is restored, except for these parts",
                "remove the cause, and complete the restore with --continue");
    }

    /**
     * Restores the group configs. A group that already has configs on the cluster is skipped, because those configs are
     * newer than the backup. The user may have set them to replace configs that the cluster refused.
     */
    private void setGroupConfigs() throws Exception {
        Copies copies = client.admin().copies();
        Map<String, Map<String, String>> missing = new TreeMap<>(manifest.groupConfigs());
        missing.keySet().removeAll(Workers.await(copies.groupConfigs()).keySet());
        for (var group : missing.entrySet()) {
            refusals.run(
                    "settings of group \"" + Names.printable(group.getKey()) + "\"",
                    () -> Workers.await(copies.setGroupConfigs(group.getKey(), group.getValue())));
        }
    }

    private boolean shouldSkip(String invalidBatch, Consumer<String> warnings) {
        if (options.skipInvalidBatches()) {
            warnings.accept("skipped " + invalidBatch);
        } else {
            refusals.addInvalidBatch(invalidBatch);
            refusals.advise("a partition is restored up to its first invalid batch");
        }
        return options.skipInvalidBatches();
    }

    private void commit(Group group, Map<String, UUID> ids) throws Exception {
        List<CommittedOffset> offsets = new ArrayList<>();
        int bytes = 0;
        for (GroupOffset each : group.offsets()) {
            if (bytes > MAX_COMMIT_BYTES) {
                Workers.await(client.admin().copies().commit(group.id(), offsets));
                offsets = new ArrayList<>();
                bytes = 0;
            }
            offsets.add(new CommittedOffset(
                    new PartitionId(Objects.requireNonNull(ids.get(each.topic())), each.partition()),
                    each.offset(),
                    each.metadata()));
            bytes += OFFSET_BYTES
                    + (group.id() + each.topic() + each.metadata()).getBytes(StandardCharsets.UTF_8).length;
        }
        Workers.await(client.admin().copies().commit(group.id(), offsets));
    }
}
