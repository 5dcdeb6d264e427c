package io.raftlog.tools.backup;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.raftlog.log.remote.DamagedObjectException;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.objectstore.ObjectStore.Metadata;
import io.raftlog.partition.v1.RemoteManifest;
import io.raftlog.partition.v1.TieredTopic;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.CommandFailure;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Accounts for all manifests and segments of a tiered partition, as few {@linkplain PartitionHistory histories} as possible.
 *
 * <p>Terms do not order histories, because a clone or a rolled-back cluster holds its own elections. So the manifests are compared. Within one
 * Raft log, a later leader has the same records at the same offsets, a log start offset that is no lower, and all segments of an earlier one but
 * the last, whose entry may not have been committed. Whatever does not fit that is another history.
 *
 * <p>Confined to one thread.
 */
final class PartitionHistories {
    /** A leader replaces its manifest with each upload, also between a listing and a read. */
    private static final int MAX_LISTINGS = 5;

    /** Stores round their times, and a copy of a bucket writes its objects in any order. */
    private static final Duration TIME_TOLERANCE = Duration.ofSeconds(2);

    private static final Pattern INDEX_KEY =
            Pattern.compile("(.*/(\\d{20})-(\\d{20})-(\\d{1,9})-([0-9a-f]{16}))\\.index");

    /** Within a term, the log start offset and the end only rise. */
    private static final Comparator<PartitionHistory> OLDEST_FIRST = Comparator.comparingLong(
                    (PartitionHistory history) -> history.term().orElse(-1))
            .thenComparingLong(PartitionHistory::start)
            .thenComparingLong(PartitionHistory::end);

    /**
     * The histories of a partition.
     *
     * @param distinct together they have all records that are not trimmed; empty if the bucket has nothing of the partition
     * @param beforeTrims earlier states of those, which still list records below the log start offset
     */
    record Found(List<PartitionHistory> distinct, List<PartitionHistory> beforeTrims) {}

    private final ObjectStore store;
    private final RemoteLog log;
    private final String name;
    private final int generation;
    private final Consumer<String> notes;

    /**
     * @param name of the partition, for messages
     * @param generation what was written after later recoveries from a lost majority is ignored
     */
    PartitionHistories(ObjectStore store, RemoteLog log, String name, int generation, Consumer<String> notes) {
        this.store = store;
        this.log = log;
        this.name = name;
        this.generation = generation;
        this.notes = notes;
    }

    /** Reads records only where two segments with different keys overlap, and those of a segment that it adds to a manifest's. */
    Found find() throws IOException {
        // These are listed before the manifests, so that an upload meanwhile is not taken for unlisted.
        NavigableMap<String, Metadata> objects = store.list(log.prefix());
        List<PartitionHistory> all = readManifests();
        if (all.isEmpty()) {
            return new Found(List.of(), List.of());
        }
        List<PartitionHistory> listed = all.stream()
                .filter(each -> RecoveryPlan.recoveriesBefore(each.term().orElseThrow()) <= generation)
                .sorted(OLDEST_FIRST.reversed())
                .toList();
        List<PartitionHistory> unlisted =
                joinUnlisted(objects, listed, all.getFirst().topic());
        List<PartitionHistory> distinct = new ArrayList<>();
        List<PartitionHistory> beforeTrims = new ArrayList<>();
        for (PartitionHistory earlier :
                Stream.concat(listed.stream(), unlisted.stream()).toList()) {
            Optional<PartitionHistory> merged = Optional.empty();
            for (int i = 0; i < distinct.size() && merged.isEmpty(); i++) {
                merged = merge(distinct.get(i), earlier);
                distinct.set(i, merged.orElse(distinct.get(i)));
            }
            if (merged.isEmpty()) {
                distinct.add(earlier);
            } else if (earlier.term().isPresent()
                    && earlier.start() < Math.min(earlier.end(), merged.get().start())
                    && beforeTrims.stream().noneMatch(other -> other.contains(earlier))
                    && hasFirstSegment(earlier)) {
                beforeTrims.removeIf(earlier::contains);
                beforeTrims.add(earlier);
            }
        }
        return new Found(distinct, beforeTrims);
    }

    private boolean hasFirstSegment(PartitionHistory history) throws IOException {
        log.list(history.remote());
        return !log.isMissing(history.remote().segments().getFirst());
    }

    private List<PartitionHistory> readManifests() throws IOException {
        for (int attempt = 1; ; attempt++) {
            RemoteLog.Listing listing = log.list(RemoteSegments.NONE);
            try {
                List<PartitionHistory> histories = new ArrayList<>();
                for (RemoteLog.ManifestObject object : listing.manifests()) {
                    read(object, histories.isEmpty()).ifPresent(histories::add);
                }
                if (!histories.isEmpty() || listing.segments().isEmpty()) {
                    return histories;
                }
            } catch (NoSuchFileException replaced) {
                if (attempt == MAX_LISTINGS) {
                    throw replaced;
                }
            }
            if (attempt == MAX_LISTINGS) {
                throw CommandFailure.failed(
                        "the bucket has segments of " + name + ", but no manifest that lists them",
                        "the topic is being deleted, or its first upload has not finished, or the manifest was lost",
                        "put the manifest back, or move these objects away to restore the other partitions:  "
                                + log.urlOf(log.prefix()));
            }
        }
    }

    /** The segments of a damaged manifest are found as unlisted ones. But only the newest knows the log start offset. */
    private Optional<PartitionHistory> read(RemoteLog.ManifestObject object, boolean newest) throws IOException {
        try {
            RemoteManifest manifest = log.read(object);
            RemoteSegments remote = RemoteSegments.of(manifest.getSegments());
            // Only the last segment may lack its entry. A manifest of 0.10.0 does not say whether it does.
            long lastBase = remote.segments().isEmpty()
                    ? 0
                    : remote.segments().getLast().baseOffset();
            return Optional.of(new PartitionHistory(
                    manifest.getTopic(),
                    manifest.getLogStartOffset(),
                    remote,
                    Math.max(lastBase, manifest.getLineage().getCommittedEndOffset()),
                    OptionalLong.of(object.term()),
                    object.written()));
        } catch (DamagedObjectException e) {
            if (newest) {
                throw CommandFailure.failed(
                        String.valueOf(e.getMessage()),
                        "while the topic exists, its cluster writes the manifest again within an hour",
                        "otherwise put back an intact copy, or move it away to use an older manifest, if there is one");
            }
            notes.accept("an older manifest is ignored: " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Joins the segments that no manifest lists by their offsets. A clone of 0.10.0 deletes the manifest of its original. */
    private List<PartitionHistory> joinUnlisted(
            NavigableMap<String, Metadata> objects, List<PartitionHistory> listed, TieredTopic topic) {
        Set<Long> listedHashes = listed.stream()
                .flatMap(history -> history.remote().segments().stream())
                .map(RemoteSegment::hash)
                .collect(Collectors.toSet());
        long start = listed.isEmpty() ? 0 : listed.getFirst().start();
        List<PartitionHistory> joined = new ArrayList<>();
        for (RemoteSegment segment : segmentsIn(objects)) {
            if (segment.endOffset() <= start
                    || segment.generation() > generation
                    || listedHashes.contains(segment.hash())) {
                continue;
            }
            Optional<PartitionHistory> continued = joined.stream()
                    .filter(history -> history.end() == segment.baseOffset())
                    .findFirst();
            continued.ifPresent(joined::remove);
            Instant written = Instant.ofEpochMilli(segment.maxTimestamp());
            PartitionHistory longer = continued
                    .or(() -> Stream.concat(listed.stream(), joined.stream())
                            .filter(history -> history.reaches(segment))
                            .findFirst())
                    .orElse(new PartitionHistory(
                            topic, segment.baseOffset(), RemoteSegments.NONE, 0, OptionalLong.empty(), written))
                    .endingWith(segment);
            joined.add(new PartitionHistory(
                    longer.topic(), longer.start(), longer.remote(), 0, OptionalLong.empty(), written));
        }
        return joined;
    }

    /** The segments that have both objects, in offset order. The time of the upload stands in for the timestamps. */
    private static List<RemoteSegment> segmentsIn(Map<String, Metadata> objects) {
        List<RemoteSegment> segments = new ArrayList<>();
        for (String key : objects.keySet()) {
            Matcher index = INDEX_KEY.matcher(key);
            Metadata batches = index.matches() ? objects.get(index.group(1) + ".log") : null;
            if (batches != null && batches.bytes() > 0) {
                long end = Long.parseLong(index.group(3));
                segments.add(new RemoteSegment(
                        Long.parseLong(index.group(2)),
                        end,
                        end,
                        Math.toIntExact(batches.bytes()),
                        RecordBatch.NO_LEADER_EPOCH,
                        RecordBatch.NO_TIMESTAMP,
                        batches.modified().toEpochMilli(),
                        Integer.parseInt(index.group(4)),
                        HexFormat.fromHexDigitsToLong(index.group(5))));
            }
        }
        return segments;
    }

    /** Returns the log of which both are states; empty if they are two histories. */
    private Optional<PartitionHistory> merge(PartitionHistory later, PartitionHistory earlier) throws IOException {
        List<RemoteSegment> beyond = earlier.remote().within(later.end(), Long.MAX_VALUE);
        if ((earlier.term().isPresent() && !mayPrecede(earlier, later))
                || beyond.size() > 1
                || !beyond.stream().allMatch(later::mayHaveUploaded)
                || !haveSameRecords(later, earlier)) {
            return Optional.empty();
        }
        if (beyond.isEmpty()) {
            return Optional.of(later);
        }
        RemoteSegment last = beyond.getFirst();
        try {
            if (earlier.term().isEmpty()) {
                log.verify(last, 0, Long.MAX_VALUE);
            }
            return Optional.of(later.endingWith(last));
        } catch (DamagedObjectException e) {
            notes.accept("an upload of " + name + " that no manifest lists is left out: " + e.getMessage());
            return Optional.of(later);
        }
    }

    /** Whether the leaders of one Raft log may have written two manifests in this order. */
    private static boolean mayPrecede(PartitionHistory earlier, PartitionHistory later) {
        // A log that is still written without a trim has not been succeeded by the one with the trim.
        boolean outlivesTrim = earlier.start() < later.start()
                && earlier.written().isAfter(later.written().plus(TIME_TOLERANCE));
        return earlier.start() <= later.start()
                && !outlivesTrim
                && earlier.remote().within(0, earlier.committedEnd()).stream()
                        .allMatch(segment -> later.hasPassed(segment) || later.spans(segment, earlier.start()));
    }

    /** Compares the offsets that both have. Replicas roll at different offsets, so other segments may have the same records. */
    private boolean haveSameRecords(PartitionHistory later, PartitionHistory earlier) throws IOException {
        long start = Math.max(later.start(), earlier.start());
        for (RemoteSegment segment : earlier.remote().within(start, later.end())) {
            long from = Math.max(start, segment.baseOffset());
            long to = Math.min(later.end(), segment.endOffset());
            if (later.remote().within(from, to).stream().allMatch(other -> other.hash() == segment.hash())) {
                continue;
            }
            // What is damaged in the earlier one is not lost by a restore of the later one.
            Optional<HashCode> digest = digest(earlier, from, to);
            if (digest.isPresent() && !digest.equals(digest(later, from, to))) {
                return false;
            }
        }
        return true;
    }

    /** The hash of the committed batches that end in a range; empty if an object is missing or damaged. */
    private Optional<HashCode> digest(PartitionHistory history, long from, long to) throws IOException {
        Hasher hasher = Hashing.sha256().newHasher();
        for (RemoteSegment segment : history.remote().within(from, to)) {
            try (RemoteLog.Scan scan = log.new Scan(segment, from)) {
                while (!scan.isAtEnd()) {
                    scan.next().stream()
                            .filter(batch -> batch.nextOffset() > from && batch.nextOffset() <= to)
                            .forEach(batch -> hasher.putBytes(batch.buffer()));
                }
            } catch (DamagedObjectException _) {
                return Optional.empty();
            }
        }
        return Optional.of(hasher.hash());
    }
}
