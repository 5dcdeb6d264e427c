package io.raftlog.log.remote;

import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.partition.v1.RemoteManifest;
import io.raftlog.partition.v1.TieredTopic;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A partition's own objects, as its leader sees them in one term: it writes the manifest, and deletes what has expired. A clone, a rollback or
 * a recovery leaves another history beside them. Its manifest, and every segment that this lists, is never deleted.
 *
 * <p>Confined to one thread at a time. All methods block.
 */
public final class RemoteHistory {
    /** Bounds the time of a sweep, during which the partition uploads nothing. */
    private static final int MAX_DELETIONS = 2_000;

    /** A partition's committed offsets and its remote segments, at one moment. */
    public record Log(long startOffset, long endOffset, RemoteSegments remote) {}

    /**
     * The result of a sweep.
     *
     * @param foreign the keys of the objects that this history neither lists nor may delete, manifests first
     */
    public record Swept(List<String> foreign, boolean isComplete) {}

    private record Content(
            TieredTopic topic, long startOffset, RemoteSegments listed, long committedEnd, boolean seesForeign) {}

    private record Verified(String key, Content content) {}

    private final RemoteLog objects;
    private final long term;
    private final int generation;

    /** The manifests that this leader has tried to write. Only these are deleted without asking the claims. */
    private final Set<String> written = new HashSet<>();

    /** The manifests of others that are earlier states of this history. */
    private final Set<String> ancestors = new HashSet<>();

    /** The ancestors that preceded this term. A later one may be that of an idle clone, which goes on by itself. */
    private final Set<String> predecessors = new HashSet<>();

    /** The manifests of other histories, and those that cannot be read. */
    private final Set<String> foreign = new TreeSet<>();

    private boolean knowsPredecessors;
    private int sequence;

    /** This leader's manifest; null until one was read back. */
    private @Nullable Verified current;

    /** @param generation the number of recoveries from a lost majority before the term */
    public RemoteHistory(RemoteLog objects, long term, int generation) {
        this.objects = objects;
        this.term = term;
        this.generation = generation;
    }

    public long term() {
        return term;
    }

    public int generation() {
        return generation;
    }

    /**
     * Sorts the listed manifests into this history and others. It must precede the first manifest of the term.
     *
     * @return the keys of the segments that other histories list; empty if that is unknown, because a manifest cannot be read
     */
    public Optional<Set<String>> classify(List<RemoteLog.ManifestObject> manifests, Log log) {
        Set<String> keys = manifests.stream().map(RemoteLog.ManifestObject::key).collect(Collectors.toSet());
        List.of(written, ancestors, predecessors).forEach(known -> known.retainAll(keys));
        if (current != null && !keys.contains(current.key())) {
            current = null;
        }
        keys.removeAll(written);
        keys.removeAll(ancestors);
        List<StoredManifest> others = new ArrayList<>();
        Set<String> unreadable = new HashSet<>();
        for (String key : keys) {
            try {
                others.add(new StoredManifest(key, objects.read(key)));
            } catch (IOException e) {
                // It must not hold up the uploads. The next listing tries again.
                unreadable.add(key);
            }
        }
        boolean mayBeOutdated = !knowsPredecessors
                && others.stream().noneMatch(manifest -> manifest.listed().equals(log.remote()));
        for (StoredManifest manifest : others) {
            boolean isDisputed = others.stream().anyMatch(other -> other.disputes(manifest));
            if (manifest.isAncestorOf(log, mayBeOutdated && !isDisputed)) {
                ancestors.add(manifest.key());
                ancestors.addAll(manifest.predecessors());
            }
        }
        others.removeIf(manifest -> ancestors.contains(manifest.key()));
        unreadable.removeAll(ancestors);
        if (!knowsPredecessors) {
            predecessors.addAll(ancestors);
            knowsPredecessors = unreadable.isEmpty();
        }
        foreign.clear();
        foreign.addAll(unreadable);
        Set<String> pinned = new HashSet<>();
        for (StoredManifest other : others) {
            foreign.add(other.key());
            other.listed().segments().forEach(segment -> pinned.addAll(objects.keysOf(segment)));
        }
        return unreadable.isEmpty() ? Optional.of(pinned) : Optional.empty();
    }

    /**
     * Replaces this leader's manifest if it is outdated, and returns whether it was. A partition without uploads needs one only to show
     * that it is not the other history in the bucket.
     */
    public boolean writeManifest(TieredTopic topic, Log log) throws IOException {
        return (log.remote().hasUploaded() || !foreign.isEmpty() || !written.isEmpty())
                && write(new Content(
                        topic, log.startOffset(), log.remote(), log.remote().endOffset(), !foreign.isEmpty()));
    }

    /** Writes a manifest with an upload that is about to be proposed. So a manifest has every segment that any replica may delete. */
    public void writeManifest(TieredTopic topic, Log log, RemoteSegment pending) throws IOException {
        write(new Content(
                topic,
                log.startOffset(),
                log.remote().plus(pending, log.startOffset()),
                log.remote().endOffset(),
                !foreign.isEmpty()));
    }

    private boolean write(Content content) throws IOException {
        if (current != null && current.content().equals(content)) {
            return false;
        }
        requireManifest();
        if (current == null) {
            objects.register(content.topic().getName());
        }
        RemoteManifest manifest = RemoteManifest.newBuilder()
                .setTopic(content.topic())
                .setLogStartOffset(content.startOffset())
                .setSegments(content.listed().toProto())
                .setLineage(RemoteManifest.Lineage.newBuilder()
                        .addAllPredecessors(predecessors)
                        .addAllPredecessors(written)
                        .addAllForeign(foreign)
                        .setCommittedEndOffset(content.committedEnd()))
                .build();
        List<String> replaced = List.copyOf(written);
        String key = objects.newManifestKey(term, sequence++);
        written.add(key);
        objects.write(key, manifest);
        readBack(key);
        current = new Verified(key, content);
        for (String old : replaced) {
            objects.delete(old);
            written.remove(old);
        }
        return true;
    }

    private void readBack(String key) throws IOException {
        try {
            objects.read(key);
        } catch (NoSuchFileException _) {
            throw new DamagedObjectException("the store has acknowledged " + objects.urlOf(key) + ", but lacks it");
        } catch (DamagedObjectException garbled) {
            // The next leader could not tell whose it is, and would have to keep all objects.
            objects.delete(key);
            throw garbled;
        }
    }

    /**
     * Checks before a write that the bucket is still the one with this leader's manifest.
     *
     * @throws DamagedObjectException if the manifest cannot be read. The bucket must then be listed again before anything is written
     */
    public void requireManifest() throws IOException {
        check(objects::probe);
    }

    private interface Check {
        void run(String key) throws IOException;
    }

    private void check(Check check) throws IOException {
        Verified own = current;
        try {
            if (own != null) {
                check.run(own.key());
            }
        } catch (IOException e) {
            current = null;
            throw new DamagedObjectException("its manifest cannot be read: " + e.getMessage());
        }
    }

    /**
     * Looks for objects that are missing or cannot be read, and deletes those that nobody needs: segments below the log start offset of
     * this leader's intact manifest, and the manifests that it supersedes.
     */
    public Swept sweep(Supplier<Log> logs, Claims.Needs claimed) throws IOException {
        check(objects::read);
        RemoteLog.Listing listing = objects.list(logs.get().remote());
        // This is read after the listing, so that a cut cannot bring a listed offset back in between.
        Log log = logs.get();
        // Lifecycle rules begin with the oldest object.
        log.remote().segments().stream().findFirst().ifPresent(objects::probe);
        Optional<Set<String>> pinned = classify(listing.manifests(), log);
        List<String> kept = new ArrayList<>(foreign);
        List<String> expired = new ArrayList<>();
        long expiredBelow = 0;
        if (current != null) {
            expiredBelow = Math.min(
                    Math.min(current.content().startOffset(), log.startOffset()), claimed.firstOffset(objects.id()));
            listing.manifests().stream()
                    .filter(manifest -> ancestors.contains(manifest.key()) && !claimed.includes(objects.id(), manifest))
                    .forEach(manifest -> expired.add(manifest.key()));
        }
        for (RemoteLog.SegmentObject object : listing.segments().values()) {
            if (object.endOffset() <= log.remote().ownedEnds().getOrDefault(object.generation(), 0L)) {
                if (object.endOffset() <= expiredBelow && isFree(object.key(), pinned)) {
                    expired.add(object.key());
                }
            } else if (object.generation() != generation || object.endOffset() > log.endOffset()) {
                // Any other object is an upload that is not listed yet.
                kept.add(object.key());
            }
        }
        // A recovery may have continued inside an object. That is not owned, but consumers need it.
        log.remote().segments().stream()
                .filter(segment -> segment.endOffset() < segment.objectEndOffset())
                .forEach(segment -> kept.removeAll(objects.keysOf(segment)));
        for (String key : expired.subList(0, Math.min(expired.size(), MAX_DELETIONS))) {
            objects.delete(key);
        }
        return new Swept(kept, expired.size() <= MAX_DELETIONS);
    }

    private static boolean isFree(String key, Optional<Set<String>> pinned) {
        return pinned.isPresent() && !pinned.get().contains(key);
    }

    /**
     * Returns the next change that gives a log its lost start back; empty if no manifest tells what precedes it. Where histories disagree,
     * the one that has the most records is taken.
     *
     * @param firstEpoch the leader epoch of the log's first record
     */
    public static Optional<RemoteChange.Restored> restoreStart(RemoteLog objects, long lostStart, int firstEpoch)
            throws IOException {
        List<StoredManifest> fitting = intactManifests(objects, objects.manifests()).stream()
                .filter(manifest -> manifest.precedes(lostStart, firstEpoch))
                .toList();
        return newest(fitting).stream()
                .min(Comparator.comparingLong(manifest -> manifest.content().getLogStartOffset()))
                .map(manifest -> manifest.listed().toRestore(manifest.content().getLogStartOffset(), lostStart));
    }

    /** Whether a segment was ever uploaded to this bucket. Otherwise it is another bucket, or an older copy of the right one. */
    public static boolean hasReceived(RemoteLog objects, RemoteLog.Listing listing, RemoteSegment segment)
            throws IOException {
        return objects.keysOf(segment).stream().anyMatch(listing.segments()::containsKey)
                || intactManifests(objects, objects.manifests()).stream()
                        .anyMatch(manifest -> manifest.listed().ownedEnds().getOrDefault(segment.generation(), 0L)
                                >= segment.objectEndOffset());
    }

    private static List<StoredManifest> newest(List<StoredManifest> manifests) {
        return manifests.stream()
                .filter(manifest -> manifests.stream().noneMatch(other -> other.supersedes(manifest)))
                .toList();
    }

    static List<StoredManifest> intactManifests(RemoteLog objects, List<RemoteLog.ManifestObject> listed)
            throws IOException {
        List<StoredManifest> intact = new ArrayList<>();
        for (RemoteLog.ManifestObject object : listed) {
            try {
                intact.add(new StoredManifest(object.key(), objects.read(object)));
            } catch (DamagedObjectException _) {
                // It describes nothing any more.
            }
        }
        return intact;
    }
}
