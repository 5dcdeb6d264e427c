package io.raftlog.tools.search;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** The intact copies of records and of the metadata on all volumes of a cluster at one moment. Immutable. */
final class Copies {
    /** @param durable whether it outlasts a power cut. Otherwise it is in dirty pages */
    record Copy(int nodeId, Path file, boolean durable, int epoch) {
        @Override
        public String toString() {
            return (isInBucket() ? "the bucket" : "node " + nodeId) + ": " + file;
        }

        boolean isInBucket() {
            return nodeId == BUCKET;
        }

        boolean isInJournal() {
            return Step.FileKind.JOURNAL.includes(file);
        }

        boolean isInReplica() {
            return Step.FileKind.SEGMENT.includes(file);
        }
    }

    private static final int BUCKET = 0;

    private record Key(long offset, ByteBuffer value) {
        /** Hashing large values would take most of the time. */
        @Override
        public int hashCode() {
            return Long.hashCode(offset);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && offset == key.offset && value.equals(key.value);
        }
    }

    private final Map<Key, Set<Copy>> records = new HashMap<>();
    private final Map<Long, Set<Integer>> markers = new HashMap<>();
    private final Set<Integer> withMetadata = new HashSet<>();

    Copies(Machines machines, Bucket bucket) throws IOException {
        synchronized (machines.diskLock()) {
            for (int nodeId : machines.ids()) {
                for (Volume.View view : Volume.View.values()) {
                    Map<Path, byte[]> files = machines.volume(nodeId).read(view);
                    files.forEach((file, content) -> add(nodeId, file, view == Volume.View.DURABLE, content));
                    if (view == Volume.View.DURABLE && Foundings.hasMetadata(files)) {
                        withMetadata.add(nodeId);
                    }
                }
            }
        }
        // The bucket is read last, because a record is uploaded before it leaves a disk.
        bucket.read().forEach((key, content) -> add(BUCKET, key, true, content));
    }

    private void add(int nodeId, Path file, boolean durable, byte[] content) {
        for (BatchScanner.Batch batch : BatchScanner.scan(content)) {
            var copy = new Copy(nodeId, file, durable, batch.epoch());
            if (batch.marker() && copy.isInReplica()) {
                markers.computeIfAbsent(batch.producerId(), id -> new HashSet<>())
                        .add(copy.nodeId());
            }
            batch.values()
                    .forEach((offset, value) -> records.computeIfAbsent(new Key(offset, value), key -> new HashSet<>())
                            .add(copy));
        }
    }

    Set<Copy> of(Ledger.Entry entry) {
        return records.getOrDefault(new Key(entry.offset, entry.value), Set.of());
    }

    /** The nodes whose volumes have a durable snapshot of the metadata with the cluster's topics. */
    Set<Integer> withMetadata() {
        return withMetadata;
    }

    /** The nodes whose replicas have a transaction marker of this producer. */
    Set<Integer> markersOf(long producerId) {
        return markers.getOrDefault(producerId, Set.of());
    }
}
