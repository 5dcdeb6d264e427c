package io.raftlog.raft.gate;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.journal.JournalRecovery;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.workaround.VoteFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What a Raft group's directory and the journal hold together.
 *
 * <p>Immutable.
 *
 * @param directory the group's directory
 * @param votes Ratis' files with term, vote and members
 * @param saved the log in the directory; empty if it is missing or damaged
 * @param log the saved log with the journal's records, up to any damage; a new log if none is saved
 * @param replayed the sequence up to which the journal had all records of the log
 * @param damage why the saved log cannot be read, or why later entries were dropped
 */
record RaftLogScan(
        Path directory,
        VoteFiles votes,
        Optional<SavedLog> saved,
        SavedLog log,
        long replayed,
        Optional<String> damage) {
    /**
     * Reads a group's directory, which need not exist. See {@link JournalRecovery#recover} for the other parameters. The
     * only thing that this changes is data that the state machine's files have lost.
     */
    static RaftLogScan of(
            Disk disk, Path directory, JournalRecovery journal, ReplicaFiles files, long checkpoint, long committed)
            throws IOException {
        VoteFiles votes = VoteFiles.read(VoteFiles.current(directory));
        Optional<SavedLog> saved;
        try {
            saved = Files.isDirectory(directory) ? SavedLog.read(disk, directory) : Optional.empty();
        } catch (CorruptLogException e) {
            return new RaftLogScan(
                    directory,
                    votes,
                    Optional.empty(),
                    SavedLog.empty(),
                    0,
                    Optional.of(String.valueOf(e.getMessage())));
        }
        JournalRecovery.Recovered recovered =
                journal.recover(saved.orElseGet(SavedLog::empty), files, checkpoint, committed);
        return new RaftLogScan(directory, votes, saved, recovered.log(), recovered.replayed(), recovered.damage());
    }

    /** Whether the directory has no vote files and no entries, as for a new replica. */
    boolean blank() {
        return votes.absent() && log.endIndex() == 0 && damage.isEmpty();
    }

    /** The last valid entry. */
    EntryPosition last() {
        return log.last();
    }

    /** The directory of Ratis' vote and membership files. */
    Path current() {
        return VoteFiles.current(directory);
    }
}
