package io.raftlog.raft.workaround;

import java.util.Optional;

/**
 * What a replica's second copy of its vote says.
 *
 * <p>Part of {@link VoteBackup}.
 */
public sealed interface VoteBackupContent {

    /** The backup is damaged or missing. It is missing in a new replica, which has no vote to lose. */
    record Unreadable(String why) implements VoteBackupContent {}

    /**
     * The backup.
     *
     * @param doubt why a later one may have been lost; empty if this is certainly the last one
     */
    record Of(SavedVote copied, Optional<String> doubt) implements VoteBackupContent {}
}
