package io.raftlog.raft.gate;

import io.raftlog.raft.EntryPosition;

/** The result of reading a replica's {@link DurableMark} file. */
sealed interface DurableMarkContent {
    /** There is no mark: the replica is new, or it crashed right after a seed was installed. */
    record Absent() implements DurableMarkContent {}

    /** The mark exists, but cannot be read. */
    record Unreadable(String why) implements DurableMarkContent {}

    /**
     * @param entry an entry that is committed and on this replica's disk
     * @param logId the Raft log that {@code sequence} and {@code vote} belong to
     * @param sequence a journal record up to which all are on this replica's disk; 0 if none is known
     * @param vote the {@linkplain io.raftlog.raft.journal.Vote#ordinal ordinal} of a vote that is on this replica's disk
     */
    record At(EntryPosition entry, long logId, long sequence, long vote) implements DurableMarkContent {
        At(EntryPosition entry) {
            this(entry, 0, 0, 0);
        }

        /** Raises the values of a Raft log. They replace those of any other log. */
        At raised(long ofLog, long toSequence, long toVote) {
            return ofLog == logId
                    ? new At(
                            entry,
                            logId,
                            Math.max(sequence, toSequence),
                            Long.compareUnsigned(vote, toVote) < 0 ? toVote : vote)
                    : new At(entry, ofLog, toSequence, toVote);
        }
    }
}
