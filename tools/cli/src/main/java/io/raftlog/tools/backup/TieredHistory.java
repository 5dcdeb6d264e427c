package io.raftlog.tools.backup;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.raftlog.common.DaemonThreads;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.Catalog;
import io.raftlog.log.remote.Claims;
import io.raftlog.log.remote.RemoteCache;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.model.PartitionId;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.partition.v1.TieredTopic;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What tiered topics have in their bucket, as a backup that {@link Restore} takes. It needs neither their cluster nor its metadata.
 *
 * <p>Confined to one thread.
 */
public final class TieredHistory implements AutoCloseable {
    private static final Duration CLAIM_LIFETIME = Duration.ofHours(6);
    private static final Duration CLAIM_INTERVAL = Duration.ofHours(1);

    /**
     * Which histories are restored.
     *
     * @param names empty for all topics
     * @param ids choose among the topics that have had the same name
     * @param generation ignores what was written after later recoveries from a lost majority
     * @param histories choose among the histories of a partition: by their ids, or else by {@link #LONGEST} or {@link #LATEST}
     */
    public record Selection(Set<String> names, Set<UUID> ids, int generation, Set<String> histories) {}

    private static final String LONGEST = "longest";
    private static final String LATEST = "latest";

    private final ObjectStore store;
    private final Bucket bucket;
    private final Map<PartitionId, SegmentObjects> partitions = new HashMap<>();

    /** A line for each history of the partitions in which the operator has yet to choose. */
    private final List<String> openChoices = new ArrayList<>();

    private final Set<String> knownHistories = new HashSet<>(Set.of(LONGEST, LATEST));
    private final ScheduledExecutorService claims =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("claims"));

    /** Closing this object closes the store. */
    public TieredHistory(ObjectStore store) {
        this.store = store;
        this.bucket = new Bucket(() -> store, new RemoteCache(0));
    }

    /**
     * Reads the lists of segments. Throws if a partition has several histories, and the selection chooses none.
     *
     * @param notes gets what the operator should know about the choice
     */
    public StoredBackup load(Selection selection, Consumer<String> notes) throws IOException {
        if (selection.histories().containsAll(Set.of(LONGEST, LATEST))) {
            throw CommandFailure.usage("--history takes only one of " + LONGEST + " and " + LATEST);
        }
        List<Catalog.Entry> catalog = catalog();
        if (catalog.isEmpty()) {
            throw CommandFailure.failed(
                    "there is no tiered topic in " + store.urlOf(""), "name the remote.url of the nodes");
        }
        Map<String, List<Catalog.Entry>> byName =
                catalog.stream().collect(Collectors.groupingBy(Catalog.Entry::name, TreeMap::new, Collectors.toList()));
        List<Manifest.Topic> topics = new ArrayList<>();
        for (String name : selection.names().isEmpty() ? byName.keySet() : new TreeSet<>(selection.names())) {
            if (!byName.containsKey(name)) {
                throw CommandFailure.of(
                        ErrorCode.UNKNOWN_TOPIC,
                        store.urlOf("") + " has no topic " + name,
                        "it has: " + String.join(", ", byName.keySet()));
            }
            topics.add(choose(byName.get(name), selection, notes));
        }
        Set<UUID> ids = topics.stream().map(Manifest.Topic::id).collect(Collectors.toSet());
        Set<UUID> unused = Sets.difference(selection.ids(), ids);
        if (!unused.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.UNKNOWN_TOPIC,
                    "none of the selected topics in " + store.urlOf("") + " has the id "
                            + unused.iterator().next(),
                    "they have: "
                            + topics.stream()
                                    .map(topic -> topic.name() + " " + topic.id())
                                    .collect(Collectors.joining(", ")));
        }
        requireChoices(selection);
        Instant newest = Instant.ofEpochMilli(topics.stream()
                .flatMap(Manifest.Topic::files)
                .mapToLong(RecordFile::newest)
                .max()
                .orElse(0));
        return new StoredBackup(
                store.urlOf(""),
                // The id has no time, because the cluster may upload more before an interrupted restore is continued.
                "tiered-" + selection.generation() + "-" + Integer.toHexString(ids.hashCode()),
                new Manifest(
                        Manifest.FORMAT,
                        "tiered",
                        newest,
                        topics,
                        List.of(),
                        Map.of(),
                        Optional.empty(),
                        Set.of(),
                        Optional.of(Manifest.Coverage.FULL)),
                (topic, partition) -> Objects.requireNonNull(partitions.get(new PartitionId(topic.id(), partition))),
                null);
    }

    /** Includes the topics whose entry is lost, because their manifests have their names too. */
    private List<Catalog.Entry> catalog() throws IOException {
        List<Catalog.Entry> entries = new ArrayList<>(Catalog.list(store));
        Set<String> listed =
                entries.stream().map(entry -> entry.topicId().toString()).collect(Collectors.toSet());
        for (String folder : Sets.difference(store.folders("topics/"), listed)) {
            if (folder.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")) {
                UUID topicId = UUID.fromString(folder);
                nameOf(topicId).ifPresent(name -> entries.add(new Catalog.Entry(topicId, name)));
            }
        }
        return entries;
    }

    private Optional<String> nameOf(UUID topicId) throws IOException {
        for (int number : Catalog.partitionsOf(store, new Catalog.Entry(topicId, ""))) {
            var log = new RemoteLog(bucket, new PartitionId(topicId, number));
            List<RemoteLog.ManifestObject> manifests =
                    log.list(RemoteSegments.NONE).manifests();
            if (!manifests.isEmpty()) {
                return Optional.of(log.read(manifests.getFirst()).getTopic().getName());
            }
        }
        return Optional.empty();
    }

    private void requireChoices(Selection selection) {
        if (!openChoices.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.SEVERAL_HISTORIES,
                    store.urlOf("")
                            + " has several histories of a partition, as after a clone, a rollback or a recovery;"
                            + " nothing was restored",
                    Stream.concat(
                                    openChoices.stream(),
                                    Stream.of(
                                            "name one for each partition, or take the highest offsets in all:  --history "
                                                    + LONGEST,
                                            "or those that were written last:  --history " + LATEST))
                            .toArray(String[]::new));
        }
        Set<String> unknown = Sets.difference(selection.histories(), knownHistories);
        if (!unknown.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.NOT_FOUND,
                    "none of the selected topics in " + store.urlOf("") + " has the history "
                            + String.join(", ", unknown),
                    "an id expires when its log is trimmed; to see the current ones, run the command without that option");
        }
    }

    private Manifest.Topic choose(List<Catalog.Entry> namesakes, Selection selection, Consumer<String> notes)
            throws IOException {
        List<Catalog.Entry> chosen = namesakes.stream()
                .filter(each -> namesakes.size() == 1 || selection.ids().contains(each.topicId()))
                .toList();
        if (chosen.size() == 1) {
            return load(chosen.get(0), selection, notes);
        }
        List<String> choices = new ArrayList<>();
        for (Catalog.Entry each : namesakes) {
            Manifest.Topic topic = load(each, selection, note -> {});
            choices.add("--topic-id " + each.topicId() + "   " + Units.bytes(topic.bytes()) + ", until "
                    + Instant.ofEpochMilli(
                            topic.files().mapToLong(RecordFile::newest).max().orElse(0)));
        }
        throw CommandFailure.usage(
                "several topics have had the name " + namesakes.get(0).name() + "; choose one",
                choices.toArray(String[]::new));
    }

    private Manifest.Topic load(Catalog.Entry entry, Selection selection, Consumer<String> notes) throws IOException {
        Map<Integer, Manifest.Partition> found = new TreeMap<>();
        List<PartitionHistory> chosen = new ArrayList<>();
        for (int number : Catalog.partitionsOf(store, entry)) {
            var id = new PartitionId(entry.topicId(), number);
            var log = new RemoteLog(bucket, id);
            String name = entry.name() + "/" + number;
            PartitionHistories.Found histories =
                    new PartitionHistories(store, log, name, selection.generation(), notes).find();
            if (histories.distinct().isEmpty()) {
                continue;
            }
            PartitionHistory history = choose(name, histories, selection.histories(), notes);
            var objects = new SegmentObjects(log, history.remote());
            partitions.put(id, objects);
            found.put(number, objects.describe(number, history.start()));
            chosen.add(history);
        }
        if (found.isEmpty()) {
            throw CommandFailure.failed(
                    "the bucket has no list of the segments of " + entry.name() + " with id " + entry.topicId(),
                    "it was never written, or is being deleted");
        }
        TieredTopic newest = Collections.max(chosen, Comparator.comparing(PartitionHistory::written))
                .topic();
        List<Integer> empty = new ArrayList<>();
        for (int number = 0; number < Math.max(newest.getPartitions(), Collections.max(found.keySet()) + 1); number++) {
            var id = new PartitionId(entry.topicId(), number);
            partitions.putIfAbsent(id, new SegmentObjects(new RemoteLog(bucket, id), RemoteSegments.NONE));
            if (found.putIfAbsent(number, Manifest.Partition.of(number, 0, 0, List.of())) == null) {
                empty.add(number);
            }
        }
        if (!empty.isEmpty()) {
            notes.accept("the bucket has no records of the partitions " + empty + " of " + entry.name()
                    + ", so they are restored empty");
        }
        return new Manifest.Topic(
                entry.name(),
                entry.topicId(),
                newest.getReplicationFactor(),
                false,
                newest.getConfigsMap(),
                List.copyOf(found.values()));
    }

    /** If the choice is open, this notes it, and returns any history. */
    private PartitionHistory choose(
            String partition, PartitionHistories.Found found, Set<String> choices, Consumer<String> notes) {
        List<PartitionHistory> all = Stream.concat(found.distinct().stream(), found.beforeTrims().stream())
                .toList();
        all.forEach(each -> knownHistories.add(each.id(partition)));
        List<PartitionHistory> named = all.stream()
                .filter(each -> choices.contains(each.id(partition)))
                .toList();
        if (named.stream().map(each -> each.id(partition)).distinct().count() > 1) {
            throw CommandFailure.usage("--history names several histories of " + partition);
        }
        if (named.isEmpty()) {
            named = continued(partition, found, choices);
        }
        if (named.isEmpty() && found.distinct().size() == 1) {
            found.beforeTrims()
                    .forEach(each -> notes.accept(
                            partition + " has been trimmed, or has expired, since an earlier state:  --history "
                                    + each.id(partition) + "  " + each.describe()));
            return found.distinct().getFirst();
        }
        Comparator<PartitionHistory> byTime = Comparator.comparing(PartitionHistory::written);
        PartitionHistory chosen;
        if (!named.isEmpty()) {
            chosen = named.getFirst();
        } else if (choices.contains(LATEST)) {
            chosen = Collections.max(found.distinct(), byTime);
        } else {
            chosen = Collections.max(
                    found.distinct(),
                    Comparator.comparingLong(PartitionHistory::end)
                            .thenComparingLong(each -> -each.start())
                            .thenComparing(byTime));
            if (!choices.contains(LONGEST)) {
                all.forEach(each ->
                        openChoices.add(partition + "  --history " + each.id(partition) + "  " + each.describe()));
                return chosen;
            }
        }
        notes.accept(partition + ": chose " + chosen.describe());
        return chosen;
    }

    /** The history that had a chosen id before its cluster uploaded more; empty unless there is exactly one. */
    private List<PartitionHistory> continued(String partition, PartitionHistories.Found found, Set<String> choices) {
        List<PartitionHistory> continued = new ArrayList<>();
        for (PartitionHistory history : found.distinct()) {
            List<String> ids =
                    history.earlierIds(partition).filter(choices::contains).toList();
            knownHistories.addAll(ids);
            if (!ids.isEmpty()) {
                continued.add(history);
            }
        }
        return continued.size() == 1 ? continued : List.of();
    }

    /** Keeps the cluster from deleting the loaded partitions' objects until some hours after this object is closed. */
    public void claim(Consumer<String> warnings) {
        UUID claimant = UUID.randomUUID();
        Map<PartitionId, Long> starts = Map.copyOf(Maps.transformValues(partitions, any -> 0L));
        Runnable write = () -> {
            try {
                Claims.write(store, claimant, CLAIM_LIFETIME, starts);
            } catch (IOException e) {
                warnings.accept("a cluster may delete objects during the restore, because they cannot be claimed: "
                        + e.getMessage());
            }
        };
        write.run();
        claims.scheduleWithFixedDelay(write, CLAIM_INTERVAL.toSeconds(), CLAIM_INTERVAL.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        claims.shutdownNow();
        bucket.cache().close();
        store.close();
    }

    /** The segments of one partition, as the files of a backup. */
    private static final class SegmentObjects implements PartitionFiles {
        private final RemoteLog log;
        private final RemoteSegments segments;

        SegmentObjects(RemoteLog log, RemoteSegments segments) throws IOException {
            this.log = log;
            this.segments = segments;
            if (!segments.segments().isEmpty()) {
                log.list(segments);
            }
        }

        /** The number of records is that of the offsets, which includes markers and aborted records. */
        Manifest.Partition describe(int number, long logStartOffset) {
            return Manifest.Partition.of(
                    number,
                    logStartOffset,
                    Math.max(logStartOffset, segments.endOffset()),
                    segments.segments().stream()
                            .map(each -> new RecordFile(
                                    each.baseOffset(),
                                    each.endOffset(),
                                    each.endOffset() - Math.max(logStartOffset, each.baseOffset()),
                                    each.sizeBytes(),
                                    each.maxTimestamp(),
                                    0,
                                    Optional.empty()))
                            .toList());
        }

        private RemoteSegment segmentOf(RecordFile file) {
            return segments.segmentOf(file.first()).orElseThrow();
        }

        @Override
        public String locationOf(RecordFile file) {
            try {
                return log.urlOf(segmentOf(file));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public OptionalLong bytesOf(RecordFile file) {
            return log.isMissing(segmentOf(file)) ? OptionalLong.empty() : OptionalLong.of(file.bytes());
        }

        @Override
        public InputStream open(RecordFile file, long position) throws IOException {
            throw new IOException(locationOf(file) + " has aborted records too, so it is read only through its index");
        }

        @Override
        public BatchReader reader(RecordFile file) {
            return new BatchReader() {
                private RemoteLog.@Nullable Scan scan;

                @Override
                public boolean isAtEnd() {
                    return scan != null && scan.isAtEnd();
                }

                @Override
                public List<RecordBatch> read(int maxBytes) throws IOException {
                    RemoteLog.Scan open = scan == null ? log.new Scan(segmentOf(file), file.first()) : scan;
                    scan = open;
                    return open.next();
                }

                @Override
                public void close() throws IOException {
                    if (scan != null) {
                        scan.close();
                    }
                }
            };
        }
    }
}
