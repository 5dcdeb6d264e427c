package io.raftlog.tools.backup;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Copies.CommittedOffset;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.FileTree;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Group;
import io.raftlog.tools.backup.Manifest.GroupOffset;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Creates a backup of a running cluster. The groups' committed offsets are read first, and then each partition is
 * copied up to its current end. As a result, no committed offset is ahead of the copied records, and the backup
 * contains every record that was acknowledged before it began.
 *
 * <p>Confined to one thread, except that partitions are copied in parallel.
 */
public final class Backup {
    /** The folder and the manifest of a complete backup. */
    public record Result(Path folder, Manifest manifest) {}

    /** Receives the progress of a backup. Called by several threads. */
    public interface Listener {
        /** Called after each read. Blocking here throttles the backup. */
        void onRead(int bytes);

        void warn(String line);
    }

    private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(10);

    private final RaftlogClient client;
    private final Copies copies;
    private final Instant startTime = Instant.now();
    private final BackupFolder folder;
    private final Path target;
    private final Set<String> selectedTopics;
    private final Listener listener;
    private final Map<PartitionId, Partition> finished = new ConcurrentHashMap<>();
    private final Set<Topic> deleted = ConcurrentHashMap.newKeySet();
    private List<Topic> topics = List.of();
    private long lastCheckpointNanos = System.nanoTime();

    private Backup(RaftlogClient client, BackupFolder folder, Set<String> selectedTopics, Listener listener)
            throws IOException {
        this.client = client;
        this.copies = client.admin().copies();
        this.folder = folder;
        this.target = folder.begin(startTime);
        this.selectedTopics = selectedTopics;
        this.listener = listener;
    }

    /**
     * Makes a backup in a new subfolder of {@code folder}. If the backup fails, the next backup resumes it. It lacks
     * the topics and groups that the client may not describe.
     *
     * @param topics the names of the topics to back up; empty for all topics
     * @param withAccess whether a backup of all topics includes users, ACLs and quotas
     */
    public static Result of(
            RaftlogClient client, Path folder, Set<String> topics, boolean withAccess, Listener listener)
            throws Exception {
        Optional<AccessCopy> access = withAccess && topics.isEmpty()
                ? Optional.of(AccessCopy.of(client.admin().security()))
                : Optional.empty();
        try (BackupFolder backups = BackupFolder.open(folder)) {
            return new Backup(client, backups, topics, listener).run(access);
        }
    }

    /** Verifies a backup, or the newest backup in a folder. Throws if any part of it is missing, damaged or invalid. */
    public static Result verify(Path folder) throws Exception {
        Path backup = BackupFolder.find(folder);
        Manifest manifest = Manifest.read(backup);
        Refusals refusals = new Refusals();
        for (Topic topic : manifest.topics()) {
            for (Partition partition : topic.partitions()) {
                for (RecordFile file : partition.files()) {
                    Path files = BackupFolder.of(backup, topic.name(), partition.partition());
                    file.read(files, batch -> file.invalid(files, batch).ifPresent(refusals::addInvalidBatch));
                }
            }
        }
        refusals.throwIfAny("the backup " + backup + " cannot be restored as a whole");
        return new Result(backup, manifest);
    }

    private Result run(Optional<AccessCopy> access) throws Exception {
        Map<String, List<CommittedOffset>> offsets = offsets();
        Map<String, Map<String, String>> groupConfigs = Workers.await(copies.groupConfigs());
        topics = Workers.await(copies.topics()).stream()
                .filter(topic -> selectedTopics.isEmpty() || selectedTopics.contains(topic.name()))
                .map(Backup::withoutRecords)
                .toList();
        List<Callable<Void>> tasks = new ArrayList<>();
        for (Topic topic : topics) {
            for (Partition partition : topic.partitions()) {
                tasks.add(() -> copy(topic, partition.partition()));
            }
        }
        try {
            Workers.run(tasks);
        } catch (Exception e) {
            try {
                checkpoint();
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
        Manifest all = manifest(groups(offsets), groupConfigs, access);
        Manifest manifest = selectedTopics.isEmpty() ? all : all.only(selectedTopics);
        for (Topic topic : deleted) {
            FileTree.delete(BackupFolder.of(target, topic.name()));
        }
        return new Result(folder.complete(target, manifest), manifest);
    }

    private static Topic withoutRecords(io.raftlog.client.admin.Topic topic) {
        if (topic.hidesConfigs()) {
            throw CommandFailure.failed(
                    "the settings of topic " + topic.name() + " are hidden from this user, and a backup needs them",
                    "ask an admin to run: raftlog acl add USER describe-configs topic " + topic.name());
        }
        return new Topic(
                topic.name(),
                topic.id(),
                topic.replicationFactor(),
                topic.effectiveConfigs().getOrDefault("cleanup.policy", "").contains("compact"),
                configsOf(topic),
                topic.partitions().stream()
                        .map(partition -> new Partition(partition.partition(), 0, 0, List.of()))
                        .toList());
    }

    private Map<String, List<CommittedOffset>> offsets() throws Exception {
        Map<String, List<CommittedOffset>> offsets = new HashMap<>();
        for (GroupListing group : Workers.await(client.admin().listGroups())) {
            try {
                offsets.put(group.groupId(), Workers.await(copies.offsets(group.groupId())));
            } catch (RaftlogException e) {
                if (e.code() != ErrorCode.UNKNOWN_GROUP) {
                    throw e;
                }
            }
        }
        return offsets;
    }

    private Void copy(Topic topic, int number) throws Exception {
        PartitionId id = new PartitionId(topic.id(), number);
        Path directory = BackupFolder.create(target, topic.name(), number);
        try {
            new PartitionCopy(copies, id, topic.name() + "/" + number, directory, listener, files -> {
                        finished.put(id, files);
                        maybeCheckpoint();
                    })
                    .run(topic.compacted(), first -> folder.link(topic, number, first, directory));
        } catch (RaftlogException e) {
            if (e.code() != ErrorCode.UNKNOWN_TOPIC) {
                throw e;
            }
            if (deleted.add(topic)) {
                listener.warn("topic " + topic.name() + " was deleted meanwhile, and is not in the backup");
            }
        }
        return null;
    }

    private synchronized void maybeCheckpoint() throws IOException {
        if (System.nanoTime() - lastCheckpointNanos > CHECKPOINT_INTERVAL.toNanos()) {
            checkpoint();
        }
    }

    /** Writes a manifest of the finished files, so that an interrupted backup can be resumed. */
    private synchronized void checkpoint() throws IOException {
        BackupFolder.write(target, manifest(List.of(), Map.of(), Optional.empty()));
        lastCheckpointNanos = System.nanoTime();
    }

    private Manifest manifest(
            List<Group> groups, Map<String, Map<String, String>> groupConfigs, Optional<AccessCopy> access) {
        return new Manifest(
                Manifest.FORMAT,
                client.clusterId(),
                startTime,
                topics.stream()
                        .filter(topic -> !deleted.contains(topic))
                        .map(topic -> topic.with(topic.partitions().stream()
                                .map(each -> finished.getOrDefault(new PartitionId(topic.id(), each.partition()), each))
                                .toList()))
                        .toList(),
                groups,
                groupConfigs,
                access);
    }

    private List<Group> groups(Map<String, List<CommittedOffset>> offsets) {
        Map<PartitionId, String> names = new HashMap<>();
        topics.stream()
                .filter(topic -> !deleted.contains(topic))
                .forEach(topic -> topic.partitions()
                        .forEach(each -> names.put(new PartitionId(topic.id(), each.partition()), topic.name())));
        return offsets.entrySet().stream()
                .map(group -> new Group(
                        group.getKey(),
                        group.getValue().stream()
                                .filter(each -> names.containsKey(each.partition()))
                                .map(each -> new GroupOffset(
                                        names.getOrDefault(each.partition(), ""),
                                        each.partition().partition(),
                                        each.offset(),
                                        each.metadata()))
                                .toList()))
                .filter(group -> !group.offsets().isEmpty())
                .sorted(Comparator.comparing(Group::id))
                .toList();
    }

    /**
     * A topic's own settings, and those that it inherits from the cluster's defaults. Without these, a topic that kept
     * its records for ever would lose them to the retention of the cluster that restores it.
     */
    static Map<String, String> configsOf(io.raftlog.client.admin.Topic topic) {
        Map<String, String> inherited = new HashMap<>(topic.effectiveConfigs());
        TopicConfigs.effective(Map.of(), topic.replicationFactor(), Map.of()).forEach(inherited::remove);
        inherited.remove("segment.bytes"); // Its default is a setting of the nodes.
        return TopicConfigs.inherit(topic.configs(), inherited);
    }
}
