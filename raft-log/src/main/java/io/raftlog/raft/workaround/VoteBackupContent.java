package io.raftlog.raft.workaround;

import java.util.Optional;

/**
 * The result of reading a replica's vote backup.
 *
 * <p>Part of {@link VoteBackup}.
 */
public sealed interface VoteBackupContent {

    /** The backup is damaged or missing. It is missing in a new replica, which has no vote to lose. */
    record Unreadable(String why) implements VoteBackupContent {}

    /**
     * A readable backup.
     *
     * @param doubt the reason why a later vote may have been lost; empty if the saved vote is known to be the latest
     */
    record Of(SavedVote saved, Optional<String> doubt) implements VoteBackupContent {}
}
