package io.raftlog.raft.workaround;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The content of the files in which Ratis keeps its vote and the group's members.
 *
 * <p>Part of {@link VoteBackup}. Immutable.
 *
 * @param members the serialized configuration entry; empty if there was none yet
 * @param membersOmitted whether the members were too large for the backup
 */
public record SavedVote(Vote vote, Optional<ByteString> members, boolean membersOmitted) {
    public static final SavedVote NOTHING = new SavedVote(Vote.NONE, Optional.empty(), false);

    private static final int NO_MEMBERS = -1;
    private static final int OMITTED = -2;

    /** @param maxBytes the maximum serialized size; the members are omitted if they would exceed it */
    static SavedVote of(Vote vote, Optional<ByteString> members, int maxBytes) {
        var whole = new SavedVote(vote, members, false);
        return whole.bytes() <= maxBytes ? whole : new SavedVote(vote, Optional.empty(), true);
    }

    private int bytes() {
        return Long.BYTES
                + 2 * Integer.BYTES
                + ByteString.copyFromUtf8(vote.votedFor()).size()
                + members.map(ByteString::size).orElse(0);
    }

    void writeTo(ByteBuffer slot) {
        ByteString votedFor = ByteString.copyFromUtf8(vote.votedFor());
        slot.putLong(vote.term())
                .putInt(votedFor.size())
                .putInt(membersOmitted ? OMITTED : members.map(ByteString::size).orElse(NO_MEMBERS))
                .put(votedFor.asReadOnlyByteBuffer());
        members.ifPresent(entry -> slot.put(entry.asReadOnlyByteBuffer()));
    }

    /** Parses the content of one of the backup file's two slots. Returns empty if the bytes are malformed. */
    public static Optional<SavedVote> readFrom(ByteBuffer slot) {
        try {
            long term = slot.getLong();
            int nameBytes = slot.getInt();
            int memberBytes = slot.getInt();
            var vote = new Vote(
                    term, StandardCharsets.UTF_8.decode(slice(slot, nameBytes)).toString());
            return Optional.of(
                    memberBytes < 0
                            ? new SavedVote(vote, Optional.empty(), memberBytes == OMITTED)
                            : new SavedVote(vote, Optional.of(ByteString.copyFrom(slice(slot, memberBytes))), false));
        } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
            return Optional.empty();
        }
    }

    private static ByteBuffer slice(ByteBuffer slot, int length) {
        ByteBuffer part = slot.slice(slot.position(), length);
        slot.position(slot.position() + length);
        return part;
    }
}
