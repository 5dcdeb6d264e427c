package io.raftlog.raft.simulation;

/** What the runs count, so that a test can tell whether they still reach the interesting states. */
enum Coverage {
    STEP,
    PROPOSAL,
    READ,
    TRANSFER,
    CHANGE_OF_MEMBERS,
    TRUNCATED_ENTRY,
    PURGE,
    SEED,
    CRASH,
    CRASH_IN_DISK_OPERATION,
    STOP
}
