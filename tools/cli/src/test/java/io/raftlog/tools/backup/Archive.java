package io.raftlog.tools.backup;

import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import tools.jackson.databind.node.ObjectNode;

/** A folder or a bucket for the backups of a {@link ModelCluster}. A file has up to eight batches, and is shared if it has two. */
final class Archive implements Backup.Listener {
    enum Kind {
        FOLDER,
        BUCKET
    }

    static final int MAX_FILE_BYTES = 8 * ModelCluster.BATCH_BYTES;

    final MemoryBucket bucket = new MemoryBucket();
    final List<String> log = new CopyOnWriteArrayList<>();
    private final Kind kind;
    private final Path folder;
    private int bytesRead;
    private ModelCluster source = new ModelCluster();

    Archive(Kind kind, Path folder) {
        this.kind = kind;
        this.folder = folder;
    }

    BackupStore open() throws IOException {
        return new BackupStore(
                kind == Kind.FOLDER
                        ? new FolderStorage(folder)
                        : BucketStorage.at("s3://archive", _ -> bucket, () -> bucket.now),
                MAX_FILE_BYTES);
    }

    StoredBackup backUp(ModelCluster cluster) throws Exception {
        bucket.now = bucket.now.plusSeconds(1);
        bytesRead = 0;
        source = cluster;
        return Backup.of(cluster.client(), open(), Set.of(), false, this, () -> bucket.now);
    }

    /** The number of batches that the last backup has copied. */
    int copied() {
        return bytesRead / ModelCluster.BATCH_BYTES;
    }

    void prune(int keep) throws Exception {
        Pruning.prune(open(), open().find(), keep, source.copies(), log::add);
    }

    List<String> locations() throws IOException {
        return open().list().stream().map(StoredBackup::location).toList();
    }

    /** What a restore gets. Throws if the backup is damaged. */
    static NavigableMap<Long, ByteBuffer> recordsOf(StoredBackup backup) throws Exception {
        Topic topic = backup.manifest().topics().getFirst();
        Partition partition = topic.partitions().getFirst();
        NavigableMap<Long, ByteBuffer> records = new TreeMap<>();
        for (RecordFile file : partition.files()) {
            file.read(backup.files(topic, 0), batch -> records.put(batch.baseOffset(), batch.buffer()));
        }
        return records.tailMap(partition.first(), true);
    }

    static String fileOf(StoredBackup backup, int index) {
        Topic topic = backup.manifest().topics().getFirst();
        return backup.files(topic, 0).locationOf(topic.files().toList().get(index));
    }

    void damage(String location) throws IOException {
        rewrite(location, content -> {
            content[content.length / 2] ^= 1;
            return content;
        });
    }

    /** Rewrites a manifest as 0.10.0 would have written it, with a change to its partition. */
    void downgrade(StoredBackup backup, Consumer<ObjectNode> change) throws IOException {
        rewrite(backup.location() + (kind == Kind.FOLDER ? "/backup.json" : ""), content -> {
            ObjectNode manifest = ((ObjectNode) Json.read(content)).remove(List.of("checksum", "coverage"));
            change.accept(((ObjectNode) manifest.at("/topics/0/partitions/0")).without("witnesses"));
            return manifest.toString().getBytes(StandardCharsets.UTF_8);
        });
    }

    private void rewrite(String location, UnaryOperator<byte[]> change) throws IOException {
        if (kind == Kind.FOLDER) {
            Files.write(Path.of(location), change.apply(Files.readAllBytes(Path.of(location))));
        } else {
            bucket.objects.put(location, new MemoryBucket.Stored(change.apply(bucket.read(location)), bucket.now));
        }
    }

    @Override
    public void onRead(int bytes) {
        bytesRead += bytes;
    }

    @Override
    public void warn(String line) {
        log.add(line);
    }
}
