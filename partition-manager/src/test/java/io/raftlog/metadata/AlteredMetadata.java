package io.raftlog.metadata;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.v1.Command;
import java.io.IOException;
import java.nio.file.Path;

/** Makes the metadata of a stopped node diverge, as if its version had applied an entry differently. */
public final class AlteredMetadata {
    private AlteredMetadata() {}

    /** Applies a command to the snapshot alone. Its checksum stays valid. */
    public static void apply(Path dataDirectory, Command command) throws IOException {
        var file = new MetadataSnapshotFile(new LocalDisk(), dataDirectory.resolve("metadata"));
        MetadataSnapshot before = file.read().orElseThrow();
        var state = new MetadataState(before);
        if (state.apply(command) instanceof MetadataReply.Refused refused) {
            throw new AssertionError(refused);
        }
        file.write(state.snapshot(before.applied()));
    }
}
