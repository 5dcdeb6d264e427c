package io.raftlog.metadata;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.Snapshot;
import java.io.IOException;
import java.nio.file.Path;

/** Makes the metadata of a stopped node diverge, as if its version had applied an entry differently. */
public final class AlteredMetadata {
    private AlteredMetadata() {}

    /** Applies a command to the snapshot alone. Its checksum stays valid. */
    public static void apply(Path dataDirectory, Command command) throws IOException {
        MetadataSnapshot before = fileIn(dataDirectory).read().orElseThrow();
        var state = new MetadataState(before);
        if (state.apply(command) instanceof MetadataReply.Refused refused) {
            throw new AssertionError(refused);
        }
        fileIn(dataDirectory).write(state.snapshot(before.applied()));
    }

    /** Lowers the version, as if the node had refused commands that the others have applied. */
    public static void loseChanges(Path dataDirectory, int count) throws IOException {
        Snapshot before =
                MetadataSnapshotCodec.toProto(fileIn(dataDirectory).read().orElseThrow());
        Snapshot after =
                before.toBuilder().setVersion(before.getVersion() - count).build();
        fileIn(dataDirectory)
                .write(MetadataSnapshotCodec.decode(after.toByteString().asReadOnlyByteBuffer()));
    }

    private static MetadataSnapshotFile fileIn(Path dataDirectory) {
        return new MetadataSnapshotFile(new LocalDisk(), dataDirectory.resolve("metadata"));
    }
}
