package io.raftlog.tools.backup;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.topic.MirrorStatus;
import io.raftlog.tools.backup.Manifest.Group;
import io.raftlog.tools.backup.Manifest.Topic;
import io.raftlog.tools.mirror.AccessCopy;
import io.raftlog.tools.mirror.Mirror;
import io.raftlog.tools.mirror.MirrorClock;
import io.raftlog.tools.mirror.Promotion;
import io.raftlog.tools.mirror.Refusals;
import io.raftlog.tools.mirror.TopicPlan;
import io.raftlog.tools.mirror.TopicSelection;
import io.raftlog.tools.mirror.Workers;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Restores a backup: a {@link Mirror} from its files, followed by a promotion. So a topic refuses producers until it is
 * complete. If the cluster refuses a topic, partition or group, the rest is still restored.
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
     * @param keepCertificates whether restored users accept the certificates that they had at the backup
     */
    public record Options(
            Set<String> topics,
            int replicas,
            Map<String, String> configs,
            boolean resume,
            Map<String, String> renames,
            boolean skipInvalidBatches,
            boolean withAccess,
            boolean keepCertificates) {
        /** Restores the whole backup unchanged. */
        public static final Options DEFAULT = new Options(Set.of(), 0, Map.of(), false, Map.of(), false, true, false);
    }

    /**
     * How a topic will be restored.
     *
     * @param name the topic's name on the cluster
     * @param expiredBytes the size of the files whose records are all past the retention
     */
    public record Planned(Topic topic, String name, int replicas, long expiredBytes) {}

    private static final String RENAME = "--rename OLD=NEW gives a topic another name";

    private final RaftlogClient client;
    private final StoredBackup backup;
    private final Manifest manifest;
    private final Options options;
    private Refusals refusals = new Refusals();
    private boolean hasOtherTopics;

    /** Throws if the options name a topic that the backup lacks. */
    public Restore(RaftlogClient client, StoredBackup whole, Options options) {
        this.client = client;
        this.options = options;
        Manifest all = whole.manifest();
        Set<String> missing = new HashSet<>(options.topics());
        missing.addAll(options.renames().keySet());
        all.topics().forEach(topic -> missing.remove(topic.name()));
        if (!missing.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.UNKNOWN_TOPIC,
                    "the backup " + whole.location() + " has no topic " + String.join(", ", missing),
                    "it has: " + all.topics().stream().map(Topic::name).collect(Collectors.joining(", ")));
        }
        this.backup = options.topics().isEmpty() ? whole : whole.only(options.topics());
        this.manifest = backup.manifest();
        Set<String> names = new HashSet<>();
        for (Topic topic : manifest.topics()) {
            if (!names.add(nameOf(topic))) {
                throw CommandFailure.usage(
                        "two topics would be restored as " + nameOf(topic), "give each its own name with --rename");
            }
        }
    }

    /** Returns the newest backup of a store whose restore has left an incomplete topic on the cluster. */
    public static Optional<StoredBackup> findInterrupted(RaftlogClient client, BackupStore store) throws Exception {
        Set<String> sources = Workers.await(client.admin().copies().topics()).stream()
                .map(MirrorStatus::sourceOf)
                .filter(mark -> mark.contains("/"))
                .map(mark -> mark.substring(0, mark.indexOf('/')))
                .collect(Collectors.toSet());
        return sources.isEmpty()
                ? Optional.empty()
                : store.list().stream()
                        .filter(backup -> sources.contains(backup.id()))
                        .findFirst();
    }

    private String nameOf(Topic topic) {
        return options.renames().getOrDefault(topic.name(), topic.name());
    }

    /** The part of the backup that is restored. */
    public StoredBackup backup() {
        return backup;
    }

    /**
     * Returns the topics that would be restored, and changes nothing. {@link #requireNoRefusals} reports the topics
     * that the cluster refuses.
     *
     * @param warnings gets the settings that are left out
     */
    public List<Planned> plan(Consumer<String> warnings) throws Exception {
        backup.requireFiles();
        ClusterDescription cluster = Workers.await(client.admin().describeCluster());
        requireNewestLevel(cluster);
        requireNoMembers();
        Set<String> names = manifest.topics().stream().map(this::nameOf).collect(Collectors.toSet());
        for (io.raftlog.client.admin.Topic topic :
                Workers.await(client.admin().copies().topics())) {
            if (names.contains(topic.name()) && !options.resume()) {
                throw exists(topic.name());
            }
            hasOtherTopics |= !names.contains(topic.name()) && !InternalState.isTopic(topic.name());
        }
        Map<String, Topic> topics = manifest.topics().stream().collect(Collectors.toMap(Topic::name, topic -> topic));
        try (Mirror mirror = mirror(warnings::accept)) {
            Mirror.Plan plan = mirror.plan(refusals);
            plan.notes().forEach(warnings);
            return plan.topics().stream()
                    .map(each -> planned(
                            Objects.requireNonNull(topics.get(each.source().name())), each))
                    .toList();
        }
    }

    private Mirror mirror(Mirror.Listener listener) throws Exception {
        int nodes = Workers.await(client.admin().describeCluster()).nodes().size();
        return new Mirror(
                client,
                new BackupSource(backup, nodes),
                new Mirror.Options(
                        TopicSelection.ALL,
                        options.renames(),
                        options.replicas(),
                        options.configs(),
                        Mirror.Existing.CHECK,
                        0,
                        false,
                        options.skipInvalidBatches(),
                        /* keepSettings= */ false),
                listener);
    }

    /** The users, ACLs and quotas that are restored; empty if there are none. */
    public Optional<AccessCopy> access() {
        return manifest.access()
                .filter(access -> options.withAccess() && !access.isEmpty())
                .map(access -> options.keepCertificates() ? access : access.withoutCertificates());
    }

    /** Whether the cluster has topics that the backup lacks, to which its ACLs would apply too. Call {@link #plan} first. */
    public boolean hasOtherTopics() {
        return hasOtherTopics;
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
        refusals.throwIfAny("the cluster refuses a part of the backup", RENAME, "--apply restores the rest");
    }

    private static Planned planned(Topic topic, TopicPlan plan) {
        long retentionMs = plan.settings().effective("cleanup.policy").contains(TopicConfigs.DELETE)
                ? Long.parseLong(plan.settings().effective("retention.ms"))
                : -1;
        long expired = Instant.now().toEpochMilli() - retentionMs;
        return new Planned(
                topic,
                plan.name(),
                plan.copy().replicationFactor(),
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
     * Restores users, ACLs and quotas, then the topics, and then the groups' offsets and settings. The ACLs come first, so that
     * they apply from the first record on. Throws at the end if anything was refused.
     */
    public void apply(Mirror.Listener listener) throws Exception {
        refusals = new Refusals(); // What the plan has found is found again.
        restoreAccess(ChangeMode.APPLY).forEach(listener::warn);
        try (Mirror mirror = mirror(listener)) {
            Promotion.unmark(
                    client.admin(),
                    mirror.catchUp(refusals).stream()
                            .filter(plan -> plan.action() == TopicPlan.Action.FOLLOW)
                            .map(TopicPlan::name)
                            .toList(),
                    MirrorClock.SYSTEM,
                    listener);
        }
        refusals.throwIfAny(
                "the backup is restored, except for these parts",
                RENAME,
                "remove the cause, and complete the restore with --continue; an incomplete topic refuses producers until then");
    }
}
