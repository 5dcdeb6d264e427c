package io.raftlog.partition.seed;

import io.raftlog.raft.EntryPosition;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The files of a seed on the source node. They match the manifest until this object is closed. */
public interface SeedContent extends Closeable {
    SeedManifest manifest();

    /** Fills {@code target} from one of the seed's files. {@code index} selects the file in the manifest. */
    void read(int index, ByteBuffer target, long position) throws IOException;

    @Override
    default void close() throws IOException {}

    /**
     * Returns the seed of a state machine whose checkpoint is its whole state.
     *
     * @param position the last Raft entry that the checkpoint includes
     */
    static SeedContent ofCheckpoint(EntryPosition position, ByteBuffer checkpoint) {
        ByteBuffer bytes = checkpoint.slice();
        var manifest = new SeedManifest(position, 0, List.of(new SeedFile(SeedFile.CHECKPOINT, bytes.remaining())));
        return new SeedContent() {
            @Override
            public SeedManifest manifest() {
                return manifest;
            }

            @Override
            public void read(int index, ByteBuffer target, long from) {
                target.put(bytes.slice(Math.toIntExact(from), target.remaining()));
            }
        };
    }
}
