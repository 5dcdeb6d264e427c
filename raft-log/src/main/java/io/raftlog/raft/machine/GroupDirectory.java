package io.raftlog.raft.machine;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.workaround.SyncedDirectory;
import io.raftlog.raft.workaround.VoteBackup;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.storage.RaftStorageDirectory;

/**
 * The directory in which Ratis keeps a group's Raft log, vote and members. Ratis creates and renames files there
 * without syncing the directory, and does not detect corruption of the vote and membership files. This class syncs the
 * directory and backs up both files.
 *
 * <p>Thread-safe.
 */
final class GroupDirectory {
    private final SyncedDirectory current;
    private final VoteBackup votes;

    private GroupDirectory(SyncedDirectory current, VoteBackup votes) {
        this.current = current;
        this.votes = votes;
    }

    /** Opens the directory and syncs it and its parents, because Ratis may have just created them. */
    static GroupDirectory open(RaftStorageDirectory storage) throws IOException {
        var disk = new LocalDisk();
        Path root = storage.getRoot().toPath();
        Path current = storage.getCurrentDir().toPath();
        disk.createDirectories(current);
        disk.createDirectories(root);
        var synced = new SyncedDirectory(disk, current);
        synced.settle();
        return new GroupDirectory(synced, VoteBackup.open(disk, root));
    }

    /** Syncs the directory, to make the files that Ratis created or renamed in it durable. */
    void settle() throws IOException {
        current.settle();
    }

    /**
     * Makes the current vote and its backup durable. The directory is synced first, because a backup that is newer than
     * the vote file would look like data loss.
     */
    void settleVotes() throws IOException {
        current.settle();
        votes.settle();
    }

    /** Makes the current vote durable, then returns whether this replica voted for {@code votedFor} in {@code term}. */
    boolean confirmsVote(long term, String votedFor) throws IOException {
        current.settle();
        return votes.confirms(term, votedFor);
    }

    /**
     * Backs up the group's members after Ratis has written them to its membership file. From then on the configuration
     * entry may be purged from the Raft log, which would leave that file as the only copy.
     */
    void membersWritten(RaftConfigurationProto members) throws IOException {
        if (!votes.hasMembers(members)) {
            settleVotes();
        }
    }
}
