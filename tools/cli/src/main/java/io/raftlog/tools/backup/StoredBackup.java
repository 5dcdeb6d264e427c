package io.raftlog.tools.backup;

import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** A backup in a {@link BackupStore}. Immutable. Its files can be read until the store is closed. */
public final class StoredBackup {
    private final String location;
    private final String id;
    private final Manifest manifest;
    private final BiFunction<Topic, Integer, PartitionFiles> files;

    /** Null for the history of tiered topics. */
    private final Storage.@Nullable Entry entry;

    StoredBackup(
            String location,
            String id,
            Manifest manifest,
            BiFunction<Topic, Integer, PartitionFiles> files,
            Storage.@Nullable Entry entry) {
        this.location = location;
        this.id = id;
        this.manifest = manifest;
        this.files = files;
        this.entry = entry;
    }

    static StoredBackup of(Storage storage, Storage.Entry entry, Manifest manifest) {
        String id = "backup-" + manifest.clusterId() + "-" + manifest.begun().toEpochMilli();
        return new StoredBackup(storage.locationOf(entry), id, manifest, storage.files(entry), entry);
    }

    Storage.Entry entry() {
        return Objects.requireNonNull(entry);
    }

    /** The path or URL by which commands take this backup. */
    public String location() {
        return location;
    }

    /** Only a backup with the same id can continue an interrupted restore. */
    String id() {
        return id;
    }

    public Manifest manifest() {
        return manifest;
    }

    PartitionFiles files(Topic topic, int partition) {
        return files.apply(topic, partition);
    }

    /** See {@link Manifest#only}. */
    StoredBackup only(Set<String> topics) {
        return new StoredBackup(location, id, manifest.only(topics), files, entry);
    }

    interface FileVisitor {
        void visit(Topic topic, int partition, PartitionFiles files, RecordFile file) throws IOException;
    }

    void forEachFile(FileVisitor visitor) throws IOException {
        for (Topic topic : manifest.topics()) {
            for (Partition partition : topic.partitions()) {
                PartitionFiles stored = files(topic, partition.partition());
                for (RecordFile file : partition.files()) {
                    visitor.visit(topic, partition.partition(), stored, file);
                }
            }
        }
    }

    /** Throws if a record file is missing or has another size. It reads no records. */
    void requireFiles() throws IOException {
        forEachFile((topic, partition, stored, file) -> {
            OptionalLong bytes = stored.bytesOf(file);
            if (!bytes.equals(OptionalLong.of(file.bytes()))) {
                String fault =
                        bytes.isEmpty() ? " is missing" : " has " + bytes.getAsLong() + " bytes, not " + file.bytes();
                throw CommandFailure.failed(stored.locationOf(file) + fault, "use another backup");
            }
        });
    }
}
