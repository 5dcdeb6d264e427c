package io.raftlog.partition.seed;

import io.raftlog.log.PinnedLog;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A replica's files as of a checkpoint, offered to another node as a seed. Until the offer is closed, the files stay
 * readable and the Raft entries after the checkpoint are not purged.
 *
 * <p>Thread-safe.
 */
public final class SeedOffer implements SeedContent {
    private final SeedManifest manifest;
    private final byte[] checkpoint;
    private final PinnedLog log;
    private final RaftLogHolds.Hold hold;

    /**
     * @param checkpoint content of the checkpoint file
     * @param log the segments up to the checkpoint's offset; closed when the offer is closed
     * @param hold keeps the Raft entries after {@code position} from being purged; closed when the offer is closed
     */
    public SeedOffer(
            EntryPosition position,
            long endOffset,
            byte[] checkpoint,
            PinnedLog log,
            RaftLogHolds.Hold hold,
            SeedManifest.Origin origin) {
        List<SeedFile> files = new ArrayList<>();
        files.add(new SeedFile(SeedFile.CHECKPOINT, checkpoint.length));
        log.parts().forEach(part -> files.add(new SeedFile(part.name(), part.sizeBytes(), part.lastModifiedMs())));
        this.manifest = new SeedManifest(position, endOffset, files, origin);
        this.checkpoint = checkpoint.clone();
        this.log = log;
        this.hold = hold;
    }

    @Override
    public SeedManifest manifest() {
        return manifest;
    }

    @Override
    public void read(int index, ByteBuffer target, long position) throws IOException {
        hold.touch();
        if (index == 0) {
            target.put(checkpoint, (int) position, target.remaining());
        } else {
            log.read(index - 1, target, position);
        }
    }

    @Override
    public void close() throws IOException {
        hold.close();
        log.close();
    }
}
