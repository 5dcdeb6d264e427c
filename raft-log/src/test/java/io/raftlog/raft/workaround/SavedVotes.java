package io.raftlog.raft.workaround;

import io.raftlog.log.disk.LocalDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** Reads the vote backups in the directories of groups, for tests of other packages. */
public final class SavedVotes {
    private SavedVotes() {}

    /** Whether the replica has voted in its present term. */
    public static boolean hasVoted(Path group) {
        return !files(group).vote().votedFor().isEmpty();
    }

    /** The differences between the backup and the original files. */
    public static List<String> differences(Path group) {
        VoteFiles files = files(group);
        try {
            SavedVote saved = ((VoteBackupContent.Of) VoteBackup.read(new LocalDisk(), group)).saved();
            var differences = new ArrayList<String>();
            if (!saved.vote().equals(files.vote())) {
                differences.add(saved.vote() + " instead of " + files.vote());
            }
            if (!members(saved.members()).equals(members(files.members()))) {
                differences.add("other members");
            }
            return differences;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Extracts the configuration from a serialized entry, ignoring the entry's term and index. */
    private static Optional<RaftConfigurationProto> members(Optional<ByteString> entry)
            throws InvalidProtocolBufferException {
        return entry.isEmpty()
                ? Optional.empty()
                : Optional.of(LogEntryProto.parseFrom(entry.get()).getConfigurationEntry());
    }

    private static VoteFiles files(Path group) {
        try {
            return VoteFiles.read(VoteFiles.current(group));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
