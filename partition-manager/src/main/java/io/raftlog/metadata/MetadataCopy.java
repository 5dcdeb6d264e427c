package io.raftlog.metadata;

import com.google.protobuf.ByteString;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.FeedChanges;
import io.raftlog.metadata.v1.FeedEntry;
import io.raftlog.raft.EntryPosition;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An observer's copy of the metadata. At each Raft index it equals a voter's state, except that it has no records of
 * consumer groups. Lost, repeated and reordered responses do no harm.
 *
 * <p>Not thread-safe.
 */
public final class MetadataCopy {
    private final LatestMetadata images;
    private @Nullable MetadataState state;
    private long index = -1;

    public MetadataCopy(LatestMetadata images) {
        this.images = images;
    }

    /** The index of the last Raft entry that the copy includes; -1 if it needs a voter's whole state. */
    public long index() {
        return index;
    }

    /**
     * Replaces the copy with a voter's {@linkplain MetadataStateMachine#observerState state}, unless that is older.
     *
     * @throws IllegalArgumentException if the state is invalid
     */
    public void install(ByteString encoded) {
        MetadataSnapshot snapshot = MetadataSnapshotCodec.decode(encoded.asReadOnlyByteBuffer());
        if (!includes(snapshot.applied().index())) {
            var installed = new MetadataState(snapshot);
            state = installed;
            index = snapshot.applied().index();
            images.offer(index, installed);
        }
    }

    /**
     * Applies the changes that the copy lacks. Does nothing if it also lacks earlier ones.
     *
     * @throws IllegalStateException if a command is invalid, or has another result than on the voter. The copy then
     *     needs the whole state again
     */
    public void apply(FeedChanges changes) {
        MetadataState current = state;
        if (current == null || leavesGap(changes)) {
            return;
        }
        try {
            for (FeedEntry entry : changes.getEntriesList()) {
                if (!includes(entry.getIndex())) {
                    apply(entry, current);
                }
            }
        } catch (RuntimeException e) {
            state = null;
            index = -1;
            throw e;
        }
        index = Math.max(index, changes.getIndex());
        images.offer(index, current);
    }

    private void apply(FeedEntry entry, MetadataState current) {
        Command command = MetadataCodec.decodeCommand(entry.getCommand().asReadOnlyByteBuffer());
        images.apply(entry.getIndex(), current, command);
        index = entry.getIndex();
        long digestId = command.getBarrier().getDigestId();
        if (digestId != 0) {
            // The feed has no terms, and a digest needs none.
            images.mark(new DigestMarker(digestId, current.snapshot(new EntryPosition(0, index)), false));
        }
        if (current.image().version() != entry.getVersion()) {
            throw new IllegalStateException("entry " + index + " leads to metadata version "
                    + current.image().version() + " on this node, and to " + entry.getVersion() + " on the voter");
        }
    }

    private boolean includes(long entryIndex) {
        return entryIndex <= index;
    }

    private boolean leavesGap(FeedChanges changes) {
        return changes.getAfterIndex() > index;
    }

    Optional<MetadataState> state() {
        return Optional.ofNullable(state);
    }
}
