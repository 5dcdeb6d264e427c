package io.raftlog.log.remote;

import com.google.common.collect.Streams;
import io.raftlog.log.compaction.AbortedRecords;
import io.raftlog.model.PartitionId;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.partition.v1.RemoteManifest;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The objects of one partition. Every byte that it returns is checked against the hash of its segment.
 *
 * <p>Thread-safe. Methods block, unless they say otherwise. A {@link DamagedObjectException} is also remembered; see {@link #damage}.
 */
public final class RemoteLog {
    private static final String BATCHES = ".log";
    private static final String INDEX = ".index";
    private static final Pattern SEGMENT_KEY =
            Pattern.compile("\\d{20}-(\\d{20})-(\\d{1,9})-[0-9a-f]{16}\\.(log|index)");
    private static final Pattern MANIFEST_KEY = Pattern.compile("manifest-(\\d{10})-\\d{10}-[0-9a-f]{16}");
    private static final int BUFFER_BYTES = 64 << 10;

    /** Far more than any index has. A wrong object of any size then fails the check of its hash, instead of filling the heap. */
    private static final int MAX_INDEX_BYTES = 4 << 20;

    /** @param missing whether a listing can tell that the damage is over */
    private record Damage(String reason, boolean missing) {}

    /**
     * An object of a segment.
     *
     * @param endOffset see {@link RemoteSegment#objectEndOffset}
     */
    public record SegmentObject(String key, long endOffset, int generation, long sizeBytes) {}

    /**
     * A manifest.
     *
     * @param term that of the leader that has written it
     * @param written by the clock of the store
     */
    public record ManifestObject(String key, long term, Instant written) {}

    /** @param manifests the newest first */
    public record Listing(Map<String, SegmentObject> segments, List<ManifestObject> manifests) {}

    private final Bucket bucket;
    private final PartitionId id;
    private final String prefix;
    private final Map<RemoteSegment, Damage> damage = new ConcurrentHashMap<>();
    private final FailedDownloads failedDownloads = new FailedDownloads();

    /** The manifests that this replica has tried to write, in any term, and has not deleted. */
    private final Set<String> ownManifests = ConcurrentHashMap.newKeySet();

    public RemoteLog(Bucket bucket, PartitionId id) {
        this.bucket = bucket;
        this.id = id;
        this.prefix = prefixOf(id.topicId()) + id.partition() + "/";
    }

    static String prefixOf(UUID topicId) {
        return "topics/" + topicId + "/";
    }

    /** The common prefix of the partition's keys. */
    public String prefix() {
        return prefix;
    }

    PartitionId id() {
        return id;
    }

    public FailedDownloads failedDownloads() {
        return failedDownloads;
    }

    /** Reads one byte of a segment's batches. A listing does not show that an object is archived, or that its key is disabled. */
    void probe(RemoteSegment segment) {
        RemoteCache.Download<Integer> download = () -> {
            try (InputStream in = open(segment, BATCHES, 0, 1)) {
                return in.read();
            }
        };
        try {
            download.run();
        } catch (IOException e) {
            failedDownloads.add(segment, 0, download, e);
        }
    }

    /** Throws unless the first byte of an object can be read. */
    void probe(String key) throws IOException {
        try (InputStream in = bucket.store().get(key, 0, 1)) {
            in.skipNBytes(1);
        }
    }

    RemoteCache cache() {
        return bucket.cache();
    }

    /** Writes the objects of a segment, and reads them back. After an exception they may exist or not. */
    public void upload(RemoteUpload upload) throws IOException {
        RemoteSegment segment = upload.segment();
        bucket.store().put(keyOf(segment, BATCHES), upload.batches());
        bucket.store().put(keyOf(segment, INDEX), upload.index());
        verify(segment, 0, Long.MAX_VALUE);
    }

    /** Reads and checks the parts of a segment that have offsets from {@code from}, inclusive, to {@code to}, exclusive. */
    public void verify(RemoteSegment segment, long from, long to) throws IOException {
        RemoteIndex index = readIndex(segment);
        List<RemoteIndex.Part> parts = index.within(from, to);
        RemoteIndex.Part last = parts.getLast();
        try (InputStream in = open(segment, BATCHES, parts.get(0).position(), last.position() + last.sizeBytes())) {
            byte[] buffer = new byte[BUFFER_BYTES];
            for (RemoteIndex.Part part : parts) {
                var crc = new CRC32C();
                for (int left = part.sizeBytes(); left > 0; left -= buffer.length) {
                    crc.update(buffer, 0, in.readNBytes(buffer, 0, Math.min(left, buffer.length)));
                }
                requireCrc(segment, part, crc);
            }
        }
        if (parts.size() == index.parts().size()) {
            damage.keySet()
                    .removeIf(known -> known.hash() == segment.hash() && known.baseOffset() == segment.baseOffset());
        }
    }

    RemoteIndex readIndex(RemoteSegment segment) throws IOException {
        try (InputStream in = open(segment, INDEX, 0, Long.MAX_VALUE)) {
            byte[] bytes = in.readNBytes(MAX_INDEX_BYTES);
            if (RemoteIndex.hashOf(bytes) != segment.hash()) {
                throw damaged(segment, INDEX, "does not match the hash in its name", false);
            }
            return RemoteIndex.decode(bytes, segment.baseOffset());
        }
    }

    ByteBuffer readPart(RemoteSegment segment, RemoteIndex.Part part) throws IOException {
        try (InputStream in = open(segment, BATCHES, part.position(), part.position() + part.sizeBytes())) {
            return readPart(segment, part, in);
        }
    }

    private ByteBuffer readPart(RemoteSegment segment, RemoteIndex.Part part, InputStream in) throws IOException {
        byte[] bytes = new byte[part.sizeBytes()];
        var crc = new CRC32C();
        crc.update(bytes, 0, in.readNBytes(bytes, 0, bytes.length));
        requireCrc(segment, part, crc);
        return ByteBuffer.wrap(bytes);
    }

    /** Reads a segment with a single request, as a {@code read_committed} consumer would. Confined to one thread. */
    public final class Scan implements Closeable {
        private final RemoteSegment segment;
        private final Deque<RemoteIndex.Part> parts;
        private final AbortedRecords aborted;
        private @Nullable InputStream stream;

        /** @param from the parts before the one with this offset are skipped */
        public Scan(RemoteSegment segment, long from) throws IOException {
            RemoteIndex index = readIndex(segment);
            this.segment = segment;
            this.parts = new ArrayDeque<>(index.within(from, segment.endOffset()));
            this.aborted = new AbortedRecords(index.aborted());
        }

        public boolean isAtEnd() {
            return parts.isEmpty();
        }

        /** Returns the batches with committed records of the next part. After a failure the scan must be closed. */
        public List<RecordBatch> next() throws IOException {
            InputStream in =
                    stream == null ? open(segment, BATCHES, parts.element().position(), Long.MAX_VALUE) : stream;
            stream = in;
            return Streams.stream(RecordBatches.in(readPart(segment, parts.remove(), in)))
                    .filter(batch -> batch.nextOffset() <= segment.endOffset()
                            && batch.count() > 0
                            && !batch.isControl()
                            && !aborted.contains(batch))
                    .toList();
        }

        /** Ends the request. A later read sends another. */
        @Override
        public void close() throws IOException {
            try (InputStream open = stream) {
                stream = null;
            }
        }
    }

    /** Returns the batches of the part with an offset, without the cache. */
    public ByteBuffer readAround(RemoteSegment segment, long offset) throws IOException {
        return readPart(segment, readIndex(segment).within(offset, offset + 1).get(0));
    }

    private InputStream open(RemoteSegment segment, String suffix, long position, long end) throws IOException {
        try {
            return bucket.store().get(keyOf(segment, suffix), position, end);
        } catch (NoSuchFileException e) {
            throw damaged(segment, suffix, "is missing", true);
        }
    }

    private void requireCrc(RemoteSegment segment, RemoteIndex.Part part, CRC32C crc) throws IOException {
        if ((int) crc.getValue() != part.crc()) {
            throw damaged(
                    segment,
                    BATCHES,
                    "has a wrong CRC in the " + part.sizeBytes() + " bytes from byte " + part.position(),
                    false);
        }
    }

    private DamagedObjectException damaged(RemoteSegment segment, String suffix, String fault, boolean missing)
            throws IOException {
        String reason = bucket.store().urlOf(keyOf(segment, suffix)) + " " + fault;
        damage.put(segment, new Damage(reason, missing));
        return new DamagedObjectException(reason);
    }

    /** The segments of a list that were found missing or damaged, each with the reason, in offset order. Does not block. */
    public NavigableMap<RemoteSegment, String> damage(RemoteSegments listed) {
        damage.keySet()
                .removeIf(segment -> !listed.segmentOf(segment.baseOffset()).equals(Optional.of(segment)));
        NavigableMap<RemoteSegment, String> reasons =
                new TreeMap<>(Comparator.comparingLong(RemoteSegment::baseOffset));
        damage.forEach((segment, known) -> reasons.put(segment, known.reason()));
        return reasons;
    }

    /** The address of a segment's batches, for messages. */
    public String urlOf(RemoteSegment segment) throws IOException {
        return urlOf(keyOf(segment, BATCHES));
    }

    /** Whether the damage of a segment is that an object is missing. Does not block. */
    public boolean isMissing(RemoteSegment segment) {
        Damage known = damage.get(segment);
        return known != null && known.missing();
    }

    /**
     * Lists the objects, and notes which of these segments are missing.
     *
     * @param expected must be taken before the call, so that all their uploads are complete
     */
    public Listing list(RemoteSegments expected) throws IOException {
        return list(prefix, expected);
    }

    private Listing list(String keyPrefix, RemoteSegments expected) throws IOException {
        Map<String, SegmentObject> segments = new LinkedHashMap<>();
        List<ManifestObject> manifests = new ArrayList<>();
        bucket.store().forEach(keyPrefix, (key, object) -> {
            Matcher segment = SEGMENT_KEY.matcher(key.substring(prefix.length()));
            Matcher manifest = MANIFEST_KEY.matcher(key.substring(prefix.length()));
            if (segment.matches()) {
                segments.put(
                        key,
                        new SegmentObject(
                                key,
                                Long.parseLong(segment.group(1)),
                                Integer.parseInt(segment.group(2)),
                                object.bytes()));
            } else if (manifest.matches()) {
                manifests.add(0, new ManifestObject(key, Long.parseLong(manifest.group(1)), object.modified()));
            }
        });
        for (RemoteSegment segment : expected.segments()) {
            SegmentObject batches = segments.get(keyOf(segment, BATCHES));
            if (batches == null || !segments.containsKey(keyOf(segment, INDEX))) {
                damaged(segment, batches == null ? BATCHES : INDEX, "is missing", true);
            } else if (batches.sizeBytes() < segment.sizeBytes()) {
                damaged(
                        segment,
                        BATCHES,
                        "has " + batches.sizeBytes() + " of its " + segment.sizeBytes() + " bytes",
                        true);
            } else if (isMissing(segment)) {
                damage.remove(segment);
            }
        }
        return new Listing(segments, manifests);
    }

    /** Lists only the manifests, the newest first. */
    public List<ManifestObject> manifests() throws IOException {
        return list(prefix + "manifest-", RemoteSegments.NONE).manifests();
    }

    /** Deletes an object of a {@link Listing}. The caller must know that no {@linkplain Claims claim} needs it. */
    void delete(String key) throws IOException {
        bucket.store().delete(key);
        ownManifests.remove(key);
    }

    /** The address of an object of a {@link Listing}, for messages. */
    public String urlOf(String key) throws IOException {
        return bucket.store().urlOf(key);
    }

    /** Puts the topic into the {@link Catalog}, without which no restore finds it. */
    void register(String topicName) throws IOException {
        Catalog.add(bucket.store(), new Catalog.Entry(id.topicId(), topicName));
    }

    /** @param sequence orders the manifests of one term */
    String newManifestKey(long term, int sequence) {
        return String.format(
                Locale.ROOT,
                "%smanifest-%010d-%010d-%016x",
                prefix,
                term,
                sequence,
                ThreadLocalRandom.current().nextLong());
    }

    void write(String key, RemoteManifest manifest) throws IOException {
        ownManifests.add(key);
        FramedObjects.write(bucket.store(), key, manifest);
    }

    Set<String> ownManifests() {
        return Set.copyOf(ownManifests);
    }

    ObjectStore store() throws IOException {
        return bucket.store();
    }

    /** @throws IOException also if a leader has replaced the manifest since it was listed */
    public RemoteManifest read(ManifestObject manifest) throws IOException {
        return read(manifest.key());
    }

    RemoteManifest read(String key) throws IOException {
        return FramedObjects.read(bucket.store(), key, RemoteManifest.parser())
                .orElseThrow(() -> new NoSuchFileException(key));
    }

    /** The keys of a segment's two objects. */
    List<String> keysOf(RemoteSegment segment) {
        return List.of(keyOf(segment, BATCHES), keyOf(segment, INDEX));
    }

    private String keyOf(RemoteSegment segment, String suffix) {
        return prefix + segment.name() + suffix;
    }
}
