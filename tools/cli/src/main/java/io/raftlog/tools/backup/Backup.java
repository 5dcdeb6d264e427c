package io.raftlog.tools.backup;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Coverage;
import io.raftlog.tools.backup.Manifest.Group;
import io.raftlog.tools.backup.Manifest.GroupOffset;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import io.raftlog.tools.backup.PartitionCopy.Outcome;
import io.raftlog.tools.mirror.AccessCopy;
import io.raftlog.tools.mirror.Refusals;
import io.raftlog.tools.mirror.Span;
import io.raftlog.tools.mirror.TopicSettings;
import io.raftlog.tools.mirror.Workers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/**
 * Creates a backup of a running cluster. It copies the partitions up to their ends, takes a {@link Moment}, and copies the little
 * that was written until then. The moment comes last, so that compaction and retention have no time to remove a record that it needs.
 *
 * <p>Confined to one thread, except that partitions are copied in parallel.
 */
public final class Backup {
    /** Receives the progress of a backup. Called by several threads. */
    public interface Listener {
        /** Called after each read. Blocking here throttles the backup. */
        void onRead(int bytes);

        void warn(String line);
    }

    private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(10);

    private static final int MAX_MOMENTS = 5;

    private final RaftlogClient client;
    private final Copies copies;
    private final Instant startTime;
    private final NewBackup target;
    private final Set<String> selectedTopics;
    private final Listener listener;
    private final Map<PartitionId, Partition> finished = new ConcurrentHashMap<>();
    private final Map<PartitionId, PartitionCopy> started = new ConcurrentHashMap<>();
    private final Set<Topic> deleted = ConcurrentHashMap.newKeySet();
    private final Set<String> otherHistories = ConcurrentHashMap.newKeySet();

    /** See {@link GroupOffset#jobs}; by queue. */
    private final Map<String, Map<PartitionId, String>> jobs = new HashMap<>();

    private List<Topic> topics = List.of();
    private List<String> shortfalls = List.of("it was not finished");
    private Set<Long> incarnations = Set.of();
    private long lastCheckpointNanos = System.nanoTime();

    private Backup(
            RaftlogClient client, NewBackup target, Instant startTime, Set<String> selectedTopics, Listener listener) {
        this.client = client;
        this.copies = client.admin().copies();
        this.target = target;
        this.startTime = startTime;
        this.selectedTopics = selectedTopics;
        this.listener = listener;
    }

    /**
     * Makes a backup in a store. If the backup fails, the next backup resumes it. It lacks
     * the topics and groups that the client may not describe. The caller must report its {@link Manifest#shortfalls}.
     *
     * @param topics the names of the topics to back up; empty for all topics
     * @param withAccess whether a backup of all topics includes users, ACLs and quotas
     */
    public static StoredBackup of(
            RaftlogClient client, BackupStore store, Set<String> topics, boolean withAccess, Listener listener)
            throws Exception {
        return of(client, store, topics, withAccess, listener, InstantSource.system());
    }

    static StoredBackup of(
            RaftlogClient client,
            BackupStore store,
            Set<String> topics,
            boolean withAccess,
            Listener listener,
            InstantSource clock)
            throws Exception {
        Optional<AccessCopy> access = withAccess && topics.isEmpty()
                ? Optional.of(AccessCopy.of(client.admin().security()))
                : Optional.empty();
        Instant now = clock.instant();
        try (NewBackup target = store.begin(now, topics)) {
            return new Backup(client, target, now, topics, listener).run(access);
        }
    }

    /**
     * Reads a whole backup. Throws if any part of it is missing, damaged or invalid.
     *
     * @param onRead gets the size of each batch; called by several threads
     */
    public static void verify(StoredBackup backup, IntConsumer onRead) throws Exception {
        backup.requireFiles();
        Refusals refusals = new Refusals();
        List<Callable<Void>> tasks = new ArrayList<>();
        backup.forEachFile((topic, partition, files, file) -> tasks.add(() -> {
            verify(files, file, refusals, onRead);
            return null;
        }));
        Workers.run(tasks);
        refusals.throwIfAny("the backup " + backup.location() + " cannot be restored as a whole");
        requireNoShortfall(backup);
    }

    /** Throws if the backup may lack records that were readable at its moment. */
    public static void requireNoShortfall(StoredBackup backup) {
        List<String> shortfalls = backup.manifest().shortfalls();
        if (!shortfalls.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.CHECK_FAILED,
                    "the backup " + backup.location() + " may lack records: " + String.join("; ", shortfalls),
                    "it can be restored, but displaces no other backup",
                    "make another one, with a higher --max-rate or at a quieter time");
        }
    }

    private static void verify(PartitionFiles files, RecordFile file, Refusals refusals, IntConsumer onRead)
            throws Exception {
        file.read(files, batch -> {
            if (Span.of(batch).validated() instanceof Span.Invalid invalid) {
                refusals.add(
                        files.locationOf(file) + ": the batch with offsets " + batch.baseOffset() + " to "
                                + batch.lastOffset() + " is invalid: " + invalid.reason(),
                        "restore --skip-invalid-batches leaves the offsets of invalid batches empty");
            }
            onRead.accept(batch.sizeInBytes());
        });
    }

    private StoredBackup run(Optional<AccessCopy> access) throws Exception {
        Map<String, Map<String, String>> groupConfigs = Workers.await(copies.groupConfigs());
        Moment moment;
        try {
            copyAll(Moment.topics(copies, selectedTopics), Map.of());
            moment = copyToMoment();
        } catch (Exception e) {
            try {
                checkpoint();
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
        incarnations = Workers.await(copies.incarnations());
        Manifest all = manifest(groups(moment), groupConfigs, access);
        return target.complete(selectedTopics.isEmpty() ? all : all.only(selectedTopics));
    }

    /** Takes another moment while records of the last one are deleted before they are copied. Each leaves less to copy. */
    private Moment copyToMoment() throws Exception {
        for (int attempt = 1; ; attempt++) {
            exportQueues();
            Moment moment = Moment.take(client.admin(), selectedTopics);
            Map<PartitionId, Outcome> outcomes = copyAll(moment.topics(), moment.ends());
            List<String> overtaken = new ArrayList<>();
            for (Topic topic : topics) {
                if (deleted.contains(topic)) {
                    overtaken.add(topic.name() + " was deleted before it was copied");
                } else if (has(topic, outcomes, Outcome.OVERTAKEN)) {
                    overtaken.add(topic.name() + " deleted records faster than they were copied");
                } else if (topic.compacted() && isCompactedBeyond(topic, moment, outcomes)) {
                    overtaken.add(topic.name() + " was compacted faster than it was copied");
                }
            }
            if (overtaken.isEmpty() || attempt == MAX_MOMENTS) {
                shortfalls = overtaken;
                return moment;
            }
        }
    }

    private static boolean has(Topic topic, Map<PartitionId, Outcome> outcomes, Outcome outcome) {
        return topic.partitions().stream()
                .anyMatch(each -> outcomes.get(new PartitionId(topic.id(), each.partition())) == outcome);
    }

    /** Reads the states of the queues. They come before the moment, so that no job is finished whose output the backup lacks. */
    private void exportQueues() throws Exception {
        jobs.clear();
        Set<UUID> topicIds = topics.stream().map(Topic::id).collect(Collectors.toSet());
        for (GroupListing queue : Workers.await(client.admin().listGroups()).stream()
                .filter(GroupListing::queue)
                .toList()) {
            Map<PartitionId, String> states = new HashMap<>();
            for (Copies.CommittedOffset offset : Workers.await(copies.offsets(queue.groupId()))) {
                try {
                    if (topicIds.contains(offset.partition().topicId())) {
                        ByteBuffer state = Workers.await(
                                copies.exportQueue(queue.groupId(), offset.partition(), ByteBuffer.allocate(0)));
                        states.put(
                                offset.partition(),
                                StandardCharsets.US_ASCII
                                        .decode(Base64.getEncoder().encode(state))
                                        .toString());
                    }
                } catch (RaftlogException e) {
                    if (e.code() != ErrorCode.UNKNOWN_TOPIC && e.code() != ErrorCode.UNKNOWN_GROUP) {
                        throw e;
                    }
                }
            }
            jobs.put(queue.groupId(), states);
        }
    }

    /** Whether a record that the moment lacks may have replaced one that it needs. */
    private boolean isCompactedBeyond(Topic topic, Moment moment, Map<PartitionId, Outcome> outcomes) throws Exception {
        if (!has(topic, outcomes, Outcome.WITH_GAPS)) {
            return false;
        }
        return Workers.await(client.admin().compaction(topic.name())).replicas().stream()
                .anyMatch(replica -> {
                    var id = new PartitionId(topic.id(), replica.partition());
                    Copies.End end = moment.ends().get(id);
                    return end != null
                            && outcomes.get(id) == Outcome.WITH_GAPS
                            && replica.firstDirtyOffset()
                                    > end.openTransactions().values().stream().reduce(end.offset(), Math::min);
                });
    }

    /**
     * Copies the partitions of these topics, which replace the earlier ones.
     *
     * @param ends where each partition ends in the backup; by default at its current end
     */
    private Map<PartitionId, Outcome> copyAll(
            List<io.raftlog.client.admin.Topic> current, Map<PartitionId, Copies.End> ends) throws Exception {
        Set<UUID> ids = current.stream().map(io.raftlog.client.admin.Topic::id).collect(Collectors.toSet());
        for (Topic topic : topics) {
            if (!ids.contains(topic.id())) {
                leaveOut(topic);
            }
        }
        topics = current.stream().map(Backup::withoutRecords).toList();
        Map<PartitionId, Outcome> outcomes = new ConcurrentHashMap<>();
        List<Callable<Void>> tasks = new ArrayList<>();
        for (Topic topic : topics) {
            for (Partition partition : topic.partitions()) {
                var id = new PartitionId(topic.id(), partition.partition());
                tasks.add(() -> {
                    outcomes.put(id, copy(topic, id, Optional.ofNullable(ends.get(id))));
                    return null;
                });
            }
        }
        Workers.run(tasks);
        return outcomes;
    }

    private static Topic withoutRecords(io.raftlog.client.admin.Topic topic) {
        if (topic.hidesConfigs()) {
            throw CommandFailure.failed(
                    "the settings of topic " + topic.name() + " are hidden from this user, and a backup needs them",
                    "ask an admin to run: "
                            + ShellCommand.of("acl add", "USER", "describe-configs", "topic", topic.name()));
        }
        return new Topic(
                topic.name(),
                topic.id(),
                topic.replicationFactor(),
                topic.effectiveConfigs().getOrDefault("cleanup.policy", "").contains("compact"),
                configsOf(topic),
                topic.partitions().stream()
                        .map(partition -> Partition.of(partition.partition(), 0, 0, List.of()))
                        .toList());
    }

    private Outcome copy(Topic topic, PartitionId id, Optional<Copies.End> end) throws Exception {
        try {
            PartitionCopy copy = started.get(id);
            if (copy != null) {
                return copy.copyTo(end.isPresent() ? end.get() : Workers.await(copies.end(id)));
            }
            copy = new PartitionCopy(copies, topic, id.partition(), target, listener, files -> {
                finished.put(id, files);
                maybeCheckpoint();
            });
            long current = copy.begin(earlier -> noteOtherHistory(earlier, topic, id));
            started.put(id, copy);
            return copy.copyTo(end.orElse(new Copies.End(current, Map.of())));
        } catch (RaftlogException e) {
            if (e.code() != ErrorCode.UNKNOWN_TOPIC) {
                throw e;
            }
            leaveOut(topic);
            return Outcome.CONTIGUOUS;
        }
    }

    private void noteOtherHistory(StoredBackup earlier, Topic topic, PartitionId id) {
        if (earlier.entry().complete() && otherHistories.add(earlier.entry().name())) {
            listener.warn(earlier.location() + " has another history of " + topic.name() + "/" + id.partition()
                    + " than the cluster, as after a rollback or from a clone");
        }
    }

    private void leaveOut(Topic topic) {
        if (deleted.add(topic)) {
            listener.warn("topic " + topic.name() + " was deleted meanwhile, and is not in the backup");
        }
    }

    private synchronized void maybeCheckpoint() throws IOException {
        if (System.nanoTime() - lastCheckpointNanos > CHECKPOINT_INTERVAL.toNanos()) {
            checkpoint();
        }
    }

    /** Writes a manifest of the finished files, so that an interrupted backup can be resumed. */
    private synchronized void checkpoint() throws IOException {
        target.checkpoint(manifest(List.of(), Map.of(), Optional.empty()));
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
                access,
                selectedTopics,
                Optional.of(new Coverage(shortfalls, otherHistories, incarnations)));
    }

    private List<Group> groups(Moment moment) {
        Map<PartitionId, String> names = new HashMap<>();
        topics.stream()
                .filter(topic -> !deleted.contains(topic))
                .forEach(topic -> topic.partitions()
                        .forEach(each -> names.put(new PartitionId(topic.id(), each.partition()), topic.name())));
        return moment.offsets().entrySet().stream()
                .map(group -> new Group(
                        group.getKey(),
                        group.getValue().stream()
                                .filter(each -> names.containsKey(each.partition()))
                                .map(each -> new GroupOffset(
                                        names.getOrDefault(each.partition(), ""),
                                        each.partition().partition(),
                                        each.offset(),
                                        each.metadata(),
                                        Optional.ofNullable(jobs.getOrDefault(group.getKey(), Map.of())
                                                .get(each.partition()))))
                                .toList(),
                        moment.queues().contains(group.getKey())))
                .filter(group -> !group.offsets().isEmpty())
                .sorted(Comparator.comparing(Group::id))
                .toList();
    }

    /**
     * A topic's own settings, and those that it inherits from the cluster's defaults. Without these, a topic that kept
     * its records for ever would lose them to the retention of the cluster that restores it.
     */
    private static Map<String, String> configsOf(io.raftlog.client.admin.Topic topic) {
        Map<String, String> inherited = new HashMap<>(topic.effectiveConfigs());
        inherited.keySet().retainAll(TopicSettings.DEFAULTS.keySet());
        TopicSettings.DEFAULTS.forEach(inherited::remove);
        return TopicConfigs.inherit(topic.configs(), inherited);
    }
}
