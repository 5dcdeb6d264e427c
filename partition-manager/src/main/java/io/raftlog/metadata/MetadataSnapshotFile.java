package io.raftlog.metadata;

import io.raftlog.format.Format;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.Disk;
import io.raftlog.partition.seed.SeedMarker;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The latest snapshot of the metadata on this node: the file {@code snapshot} in a directory reserved for it.
 *
 * <p>Writes must not be concurrent.
 */
public final class MetadataSnapshotFile {
    public static final String NAME = "snapshot";

    /** {@code RLMD}: raftlog metadata. */
    private static final int MAGIC = 0x524C4D44;

    private final Disk disk;
    private final Path directory;
    private final ChecksummedFile file;

    /** @param directory the directory of the snapshot file, which must exist */
    public MetadataSnapshotFile(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
        this.file = new ChecksummedFile(disk, directory.resolve(NAME), MAGIC, Format.METADATA_SNAPSHOT.newest());
    }

    Disk disk() {
        return disk;
    }

    Path directory() {
        return directory;
    }

    Path path() {
        return file.path();
    }

    /** Replaces the snapshot atomically and durably. */
    void write(MetadataSnapshot snapshot) throws IOException {
        file.write(Format.METADATA_SNAPSHOT.at(snapshot.image().level()), MetadataSnapshotCodec.encode(snapshot));
    }

    /** Writes a snapshot that was received from another member, and marks it as a seed. */
    void writeSeed(MetadataSnapshot snapshot) throws IOException {
        // Write the seed marker first, so that a seeded snapshot never exists without it. If writing the snapshot then
        // fails, the marker is ignored, because its position does not match.
        SeedMarker.write(disk, directory, snapshot.applied());
        write(snapshot);
    }

    /** The position of the last snapshot that was received from another member; empty if there was none. */
    Optional<EntryPosition> seededUpTo() throws IOException {
        return SeedMarker.read(disk, directory);
    }

    /** Reads the snapshot; empty if there is none yet. Throws {@link IOException} if the file is damaged. */
    Optional<MetadataSnapshot> read() throws IOException {
        return file.read(MetadataSnapshotCodec::decode);
    }

    /** See {@link ChecksummedFile#damage}. */
    Optional<String> damage() throws IOException {
        return file.damage();
    }
}
