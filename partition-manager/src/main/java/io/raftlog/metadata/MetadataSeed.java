package io.raftlog.metadata;

import io.raftlog.common.DaemonThreads;
import io.raftlog.partition.seed.ReplicaSeeding;
import io.raftlog.partition.seed.SeedFile;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedRejectedException;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.raft.EntryPosition;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/**
 * Downloads the metadata from another member, as a seed whose only file is a snapshot. Unlike a partition's seed, it
 * neither waits for a download thread nor checks the disk reserve, because the node cannot work without the metadata.
 *
 * <p>Thread-safe.
 */
public final class MetadataSeed implements Closeable {
    private final MetadataSnapshotFile file;
    private final ReplicaSeeding seeding;

    public MetadataSeed(UUID groupId, MetadataSnapshotFile file, SeedSource source) throws IOException {
        this.file = file;
        this.seeding = new ReplicaSeeding(
                groupId,
                file.disk(),
                file.path(),
                source,
                () -> Long.MAX_VALUE,
                download -> DaemonThreads.start("raftlog-metadata-seed", download),
                MetadataSeed::check);
        // A crash may have left a seed behind. Discard that seed, because the download of a snapshot cannot be resumed.
        seeding.discard();
    }

    /** See {@link ReplicaSeeding#ready}. */
    public Optional<EntryPosition> ready(List<Integer> nodeIds, long atLeastIndex) {
        return seeding.ready(nodeIds, atLeastIndex);
    }

    /** Durably replaces this node's snapshot with the complete seed, and returns the seed's last entry. */
    public EntryPosition install() throws IOException {
        return installSnapshot().applied();
    }

    MetadataSnapshot installSnapshot() throws IOException {
        MetadataSnapshot snapshot = read(seeding.incoming());
        file.writeSeed(snapshot);
        seeding.discard();
        return snapshot;
    }

    private static void check(Path received, SeedManifest manifest, BooleanSupplier wanted) throws IOException {
        EntryPosition applied = read(received).applied();
        if (!applied.equals(manifest.position())) {
            throw new SeedRejectedException(
                    "the snapshot ends with " + applied + ", but the manifest names " + manifest.position());
        }
    }

    private static MetadataSnapshot read(Path received) throws IOException {
        try {
            return MetadataSnapshotCodec.decode(
                    ByteBuffer.wrap(Files.readAllBytes(received.resolve(SeedFile.CHECKPOINT))));
        } catch (IllegalArgumentException e) {
            throw new SeedRejectedException("invalid snapshot in " + received + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void close() throws IOException {
        seeding.close();
    }
}
