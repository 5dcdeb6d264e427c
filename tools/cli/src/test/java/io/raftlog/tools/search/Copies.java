package io.raftlog.tools.search;

import io.raftlog.objectstore.DirectoryStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** The intact copies of records on all volumes of a cluster at one moment. Immutable. */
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

    private record Key(long offset, ByteBuffer value) {}

    private final Map<Key, Set<Copy>> records = new HashMap<>();
    private final Map<Long, Set<Integer>> markers = new HashMap<>();

    Copies(Machines machines) throws IOException {
        synchronized (machines.diskLock()) {
            for (int nodeId : machines.ids()) {
                for (Volume.View view : Volume.View.values()) {
                    machines.volume(nodeId)
                            .read(view)
                            .forEach((file, content) -> add(nodeId, file, view == Volume.View.DURABLE, content));
                }
            }
        }
        // The bucket is read last, because a record is uploaded before it leaves a disk.
        Path bucket = machines.bucket(Files.exists(machines.bucket(true)));
        for (String key : new DirectoryStore(bucket).list("topics/").keySet()) {
            try {
                add(BUCKET, Path.of(key), true, Files.readAllBytes(bucket.resolve(key)));
            } catch (NoSuchFileException deleted) {
                // It is no copy any more.
            }
        }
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

    Set<Copy> of(long offset, ByteBuffer value) {
        return records.getOrDefault(new Key(offset, value), Set.of());
    }

    /** The nodes whose replicas have a transaction marker of this producer. */
    Set<Integer> markersOf(long producerId) {
        return markers.getOrDefault(producerId, Set.of());
    }
}
