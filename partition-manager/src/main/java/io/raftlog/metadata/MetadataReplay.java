package io.raftlog.metadata;

import com.google.protobuf.ByteString;
import io.raftlog.metadata.v1.NodeSurvey;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Computes the metadata that a replica would have if its whole Raft log were committed. A recovery needs this, because
 * a node that restarts without a majority applies no entries, and so knows only the metadata in its snapshot.
 */
public final class MetadataReplay {

    /** The Raft log of the metadata group. */
    @FunctionalInterface
    public interface RaftLog {
        /** Returns the commands of all entries after this index. */
        List<ByteBuffer> commandsAfter(long index) throws IOException;
    }

    private MetadataReplay() {}

    /**
     * Replays the log on a copy of the snapshot, and returns the resulting metadata image, encoded for a
     * {@link NodeSurvey}.
     */
    public static ByteString replay(MetadataSnapshotFile file, RaftLog log) throws IOException {
        Optional<MetadataSnapshot> snapshot = file.read();
        MetadataState state = snapshot.map(MetadataState::new).orElseGet(MetadataState::new);
        EntryPosition applied = snapshot.map(MetadataSnapshot::applied).orElse(EntryPosition.NONE);
        for (ByteBuffer command : log.commandsAfter(applied.index())) {
            state.apply(MetadataCodec.decodeCommand(command));
        }
        return encode(state.image());
    }

    static ByteString encode(MetadataImage image) {
        return ByteString.copyFrom(MetadataSnapshotCodec.encode(
                new MetadataSnapshot(new EntryPosition(0, 0), image, GroupLogImage.EMPTY)));
    }

    /**
     * Decodes the metadata that a node has reported for a recovery. Returns the empty image if that node has no
     * metadata replica.
     */
    public static MetadataImage imageOf(NodeSurvey survey) {
        return survey.getImage().isEmpty()
                ? MetadataImage.EMPTY
                : MetadataSnapshotCodec.decode(survey.getImage().asReadOnlyByteBuffer())
                        .image();
    }
}
