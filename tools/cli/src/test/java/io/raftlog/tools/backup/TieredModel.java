package io.raftlog.tools.backup;

import com.google.common.hash.Hashing;
import com.google.common.io.ByteSource;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.partition.v1.RemoteManifest;
import io.raftlog.partition.v1.StoredRemoteIndex;
import io.raftlog.partition.v1.TieredTopic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/** The leaders of one tiered partition, which write to a bucket as those of 0.10.0 do, or with the lineage of later versions. */
final class TieredModel {
    /** The last step of an upload that its leader takes. */
    enum Step {
        OBJECTS,
        MANIFEST,
        ENTRY
    }

    private static final int MANIFEST_MAGIC = 0x524C4F42;

    final ModelCluster log;
    boolean writesLineage;
    long term = 1;
    RemoteSegments remote = RemoteSegments.NONE;

    /** The end of the records in the bucket, whether they are listed or not. */
    long uploadedEnd;

    private final MemoryBucket bucket;
    private final String prefix;
    private String manifest = "";

    TieredModel(MemoryBucket bucket, ModelCluster log) throws IOException {
        this.bucket = bucket;
        this.log = log;
        this.prefix = "topics/" + log.topicId + "/0/";
        bucket.put("catalog/" + log.topicId + "-orders", ByteSource.empty());
    }

    /** A clone, which has not held an election yet. */
    TieredModel snapshot() throws IOException {
        var clone = new TieredModel(bucket, log.snapshot());
        clone.writesLineage = writesLineage;
        clone.term = term;
        clone.remote = remote;
        clone.uploadedEnd = remote.endOffset();
        return clone;
    }

    TieredModel upload(int... segments) throws IOException {
        for (int records : segments) {
            upload(records, Step.ENTRY);
        }
        return this;
    }

    /** Unless the upload gets its entry, an {@link #elect election} must follow. */
    void upload(int records, Step last) throws IOException {
        long from = Math.max(log.start, remote.endOffset());
        long to = from + records;
        log.write((int) Math.max(0, to - log.end));
        ByteBuffer batches = ByteBuffer.allocate(records * ModelCluster.BATCH_BYTES);
        log.readable().subMap(from, to).values().forEach(batches::put);
        var crc = new CRC32C();
        crc.update(batches.array());
        var parts = StoredRemoteIndex.newBuilder();
        parts.addPartsBuilder()
                .setNextOffset(to)
                .setSizeBytes(batches.capacity())
                .setCrc32C((int) crc.getValue());
        byte[] index = parts.build().toByteArray();
        long hash = Hashing.sha256().hashBytes(index).asLong();
        int generation = RecoveryPlan.recoveriesBefore(term);
        String key = String.format(Locale.ROOT, "%s%020d-%020d-%d-%016x", prefix, from, to, generation, hash);
        bucket.now = bucket.now.plusSeconds(10);
        bucket.put(key + ".log", ByteSource.wrap(batches.array()));
        bucket.put(key + ".index", ByteSource.wrap(index));
        uploadedEnd = Math.max(uploadedEnd, to);

        RemoteSegments longer =
                remote.plus(new RemoteSegment(from, to, to, batches.capacity(), 1, 0, 0, generation, hash), log.start);
        if (last != Step.OBJECTS) {
            writeManifest(longer);
        }
        if (last == Step.ENTRY) {
            remote = longer;
        }
    }

    TieredModel elect() throws IOException {
        term++;
        log.leaderEpoch = (int) term;
        manifest = "";
        writeManifest(remote);
        return this;
    }

    void trim(long offset) throws IOException {
        log.start = offset;
        remote = remote.from(offset);
        writeManifest(remote);
    }

    /** Deletes the manifests of earlier terms, whoever has written them. */
    void deleteOlderManifests() {
        bucket.objects.subMap(prefix + "manifest-", manifest).clear();
    }

    void deleteSegmentsBelow(long offset) {
        bucket.objects
                .subMap(prefix, prefix + "manifest-")
                .keySet()
                .removeIf(key -> Long.parseLong(key.substring(prefix.length() + 21, prefix.length() + 41)) <= offset);
    }

    private void writeManifest(RemoteSegments listed) throws IOException {
        RemoteManifest.Builder content = RemoteManifest.newBuilder()
                .setTopic(TieredTopic.newBuilder()
                        .setName("orders")
                        .setPartitions(1)
                        .setReplicationFactor(1))
                .setLogStartOffset(log.start)
                .setSegments(listed.toProto());
        if (writesLineage) {
            content.getLineageBuilder().setCommittedEndOffset(remote.endOffset());
        }
        bucket.now = bucket.now.plusSeconds(10);
        bucket.delete(manifest);
        manifest = String.format(
                Locale.ROOT, "%smanifest-%010d-%010d-%016x", prefix, term, 0, bucket.now.getEpochSecond());
        bucket.put(
                manifest,
                ByteSource.wrap(ChecksummedFile.framed(
                                MANIFEST_MAGIC,
                                1,
                                ByteBuffer.wrap(content.build().toByteArray()))
                        .array()));
    }

    /** The records that this history has in the bucket, and has not trimmed. */
    NavigableMap<Long, ByteBuffer> uploaded() {
        return log.readable().headMap(uploadedEnd, false);
    }

    /** What {@code restore --tiered} with these values of {@code --history} gets. */
    static NavigableMap<Long, ByteBuffer> restore(MemoryBucket bucket, Consumer<String> notes, String... choices)
            throws IOException {
        try (var history = new TieredHistory(bucket)) {
            StoredBackup backup = history.load(
                    new TieredHistory.Selection(Set.of(), Set.of(), Integer.MAX_VALUE, Set.of(choices)), notes);
            backup.requireFiles();
            NavigableMap<Long, ByteBuffer> records = new TreeMap<>();
            backup.forEachFile((_, _, files, file) -> {
                try (BatchReader reader = files.reader(file)) {
                    while (!reader.isAtEnd()) {
                        reader.read(1).forEach(batch -> records.put(batch.baseOffset(), batch.buffer()));
                    }
                }
            });
            return records.tailMap(
                    backup.manifest()
                            .topics()
                            .getFirst()
                            .partitions()
                            .getFirst()
                            .first(),
                    true);
        }
    }

    /** The ids of histories in the lines of a command. */
    static List<String> choicesIn(List<String> lines) {
        return Pattern.compile("--history ([0-9a-f]{8})")
                .matcher(String.join("\n", lines))
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
