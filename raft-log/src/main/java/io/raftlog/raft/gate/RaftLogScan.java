package io.raftlog.raft.gate;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.journal.JournalRecovery;
import io.raftlog.raft.journal.JournalRecovery.Recovered;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What a Raft group's directory and the journal hold together.
 *
 * <p>Immutable.
 *
 * @param directory the group's directory
 * @param vote the vote; empty if its file is missing or damaged
 * @param saved the log in the directory; empty if it is missing or damaged
 * @param recovered the saved log with the journal's records; a new log if none is saved
 * @param unreadable why the vote, the saved log or the journal cannot be read, although the file exists
 */
record RaftLogScan(
        Path directory,
        Optional<Vote> vote,
        Optional<SavedLog> saved,
        Recovered recovered,
        Optional<String> unreadable) {
    /**
     * Reads a group's directory, which need not exist. See {@link JournalRecovery#recover} for the other parameters. The
     * only thing that this changes is data that the state machine's files have lost.
     */
    static RaftLogScan of(
            Disk disk, Path directory, JournalRecovery journal, ReplicaFiles files, long checkpoint, long committed)
            throws IOException {
        Optional<Vote> vote = Optional.empty();
        Optional<SavedLog> saved = Optional.empty();
        Optional<String> unreadable = Optional.empty();
        try {
            if (disk.isDirectory(directory)) {
                // The log comes first, because a recovery can use it without the vote.
                saved = SavedLog.read(disk, directory);
                vote = VoteFile.read(disk, directory);
            }
        } catch (CorruptLogException e) {
            unreadable = Optional.of(String.valueOf(e.getMessage()));
        }
        Recovered recovered = journal.recover(saved.orElseGet(SavedLog::empty), files, checkpoint, committed);
        return new RaftLogScan(
                directory,
                vote,
                saved,
                recovered,
                recovered.log().isOnlyVoter() ? unreadable : unreadable.or(journal::unreadable));
    }

    /** Whether the replica has neither a term nor a log, as when it is new or its creation was interrupted. */
    boolean blank() {
        return vote.map(Vote.NONE::equals).orElse(saved.isEmpty()) && log().endIndex() == 0 && damage().isEmpty();
    }

    SavedLog log() {
        return recovered.log();
    }

    Optional<String> damage() {
        return recovered.damage();
    }

    /** The last valid entry. */
    EntryPosition last() {
        return log().last();
    }
}
