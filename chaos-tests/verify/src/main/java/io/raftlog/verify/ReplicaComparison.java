package io.raftlog.verify;

import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Compares the replicas on the disks of stopped nodes byte by byte. Segment files and aborted transaction indexes are
 * concatenated first, because replicas may roll segments at different offsets. Replicas run retention and compaction
 * independently. In a partition with retention or compaction, the comparison therefore covers only the data that every
 * replica must retain.
 *
 * <p>Immutable.
 *
 * @param partitions the number of compared partitions
 * @param bytes the total size of the compared partitions, counting one replica of each
 * @param differences a description of each difference
 */
record ReplicaComparison(int partitions, long bytes, List<String> differences) {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final String LOG = ".log";
    private static final String ABORTED = ".txnindex";

    /** The size of a batch's base offset and length field. The length field counts the bytes that follow it. */
    private static final int LENGTH_END = Long.BYTES + Integer.BYTES;

    /** How records may have been removed from a partition, which decides what is compared. */
    enum Cleanup {
        /** Nothing was removed, so all bytes are compared. */
        NONE,
        /** Records were deleted, so the comparison starts at the first offset that all replicas still have. */
        DELETION,
        /** The log is compacted, so only the end offset and the latest record of each live key are compared. */
        COMPACTION
    }

    ReplicaComparison {
        differences = List.copyOf(differences);
    }

    /**
     * @param data the data directory of each node, by node id
     * @param existing the partitions to compare, by directory name; other directories belong to deleted topics and may
     *     be partly deleted
     */
    static ReplicaComparison of(Map<Integer, Path> data, Map<String, Cleanup> existing) throws IOException {
        long bytes = 0;
        List<String> differences = new ArrayList<>();
        for (Map.Entry<String, Cleanup> partition : new TreeMap<>(existing).entrySet()) {
            Map<Integer, Path> replicas = new TreeMap<>();
            data.forEach((node, root) ->
                    replicas.put(node, root.resolve("partitions").resolve(partition.getKey())));
            replicas.values().removeIf(directory -> !Files.isDirectory(directory));
            if (replicas.isEmpty()) {
                differences.add("partition " + partition.getKey() + " has no replica on any node");
            } else {
                bytes += compare(partition.getKey(), replicas, partition.getValue(), differences);
            }
        }
        return new ReplicaComparison(existing.size(), bytes, differences);
    }

    /**
     * Compares each replica with the first replica, and adds any differences to {@code differences}. Returns the size
     * of the first replica.
     */
    private static long compare(String name, Map<Integer, Path> replicas, Cleanup cleanup, List<String> differences)
            throws IOException {
        Map.Entry<Integer, Path> reference = replicas.entrySet().iterator().next();
        Path one = reference.getValue();
        for (Map.Entry<Integer, Path> replica : replicas.entrySet()) {
            Path other = replica.getValue();
            for (String kind : cleanup == Cleanup.NONE ? List.of(LOG, ABORTED) : List.of(LOG)) {
                Optional<String> difference = switch (cleanup) {
                    case NONE -> difference(one, other, kind, 0);
                    case DELETION -> difference(one, other, kind, Math.max(firstOffset(one), firstOffset(other)));
                    case COMPACTION -> difference(lastValues(one), lastValues(other));
                };
                difference.ifPresent(what -> differences.add("partition %s, %s files of nodes %d and %d: %s"
                        .formatted(name, kind, reference.getKey(), replica.getKey(), what)));
            }
        }
        return length(one, LOG);
    }

    /** @param from the first offset to compare; batches that begin below it are skipped */
    private static Optional<String> difference(Path one, Path other, String kind, long from) throws IOException {
        try (InputStream a = open(one, kind);
                InputStream b = open(other, kind)) {
            skipBatchesBelow(from, a);
            skipBatchesBelow(from, b);
            for (long position = 0; ; position += BUFFER_BYTES) {
                byte[] left = a.readNBytes(BUFFER_BYTES);
                byte[] right = b.readNBytes(BUFFER_BYTES);
                int mismatch = Arrays.mismatch(left, right);
                if (mismatch >= 0) {
                    return Optional.of(
                            mismatch == Math.min(left.length, right.length)
                                    ? "one has " + length(one, kind) + " bytes, the other " + length(other, kind)
                                    : "they differ at byte " + (position + mismatch));
                }
                if (left.length == 0) {
                    return Optional.empty();
                }
            }
        }
    }

    private static void skipBatchesBelow(long offset, InputStream log) throws IOException {
        if (offset <= 0) {
            return;
        }
        while (true) {
            ByteBuffer start = peek(log);
            if (start.remaining() < LENGTH_END || start.getLong(0) >= offset) {
                return;
            }
            nextBatch(log, start);
        }
    }

    private static Optional<String> difference(Map<String, String> one, Map<String, String> other) {
        return Stream.concat(one.keySet().stream(), other.keySet().stream())
                .filter(name -> !Objects.equals(one.get(name), other.get(name)))
                .findFirst()
                .map(name -> "%s is %s in one, and %s in the other"
                        .formatted(name, one.getOrDefault(name, "absent"), other.getOrDefault(name, "absent")));
    }

    /**
     * Summarizes a compacted log for comparison: its end offset, and the latest value and offset of each key, as text.
     */
    private static Map<String, String> lastValues(Path directory) throws IOException {
        Map<String, String> values = new TreeMap<>();
        try (InputStream log = open(directory, LOG)) {
            for (ByteBuffer start = peek(log); start.remaining() == LENGTH_END; start = peek(log)) {
                RecordBatch batch = RecordBatch.of(nextBatch(log, start));
                values.put("the end offset", String.valueOf(batch.nextOffset()));
                for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                    String key = "key " + StandardCharsets.UTF_8.decode(Objects.requireNonNull(record.key()));
                    ByteBuffer value = record.value();
                    values.compute(
                            key,
                            (k, old) -> value == null
                                    ? null
                                    : "value %08x at %d".formatted(value.hashCode(), record.offset()));
                }
            }
        } catch (CorruptBatchException e) {
            values.put("damage", e.getMessage() + " in " + directory);
        }
        return values;
    }

    private static ByteBuffer peek(InputStream log) throws IOException {
        log.mark(LENGTH_END);
        byte[] start = log.readNBytes(LENGTH_END);
        log.reset();
        return ByteBuffer.wrap(start);
    }

    private static ByteBuffer nextBatch(InputStream log, ByteBuffer start) throws IOException {
        return ByteBuffer.wrap(log.readNBytes(LENGTH_END + Math.max(0, start.getInt(Long.BYTES))));
    }

    private static long firstOffset(Path directory) throws IOException {
        return files(directory, LOG).stream()
                .mapToLong(file -> Long.parseLong(file.getFileName().toString().replace(LOG, "")))
                .findFirst()
                .orElse(0);
    }

    private static InputStream open(Path directory, String kind) throws IOException {
        List<InputStream> files = new ArrayList<>();
        for (Path file : files(directory, kind)) {
            files.add(Files.newInputStream(file));
        }
        return new BufferedInputStream(new SequenceInputStream(Collections.enumeration(files)), BUFFER_BYTES);
    }

    private static long length(Path directory, String kind) throws IOException {
        long sum = 0;
        for (Path file : files(directory, kind)) {
            sum += Files.size(file);
        }
        return sum;
    }

    /**
     * Returns the files with the suffix {@code kind} in offset order. Sorting by name is enough, because each name is a
     * base offset padded to twenty digits.
     */
    private static List<Path> files(Path directory, String kind) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().endsWith(kind))
                    .sorted()
                    .toList();
        }
    }
}
