package io.raftlog.client.admin;

/** What {@link Admin#skipLostRecords} does with the transactions whose outcome was lost with the records. */
public enum LostOutcome {
    /** Changes nothing, and fails with {@code OUTCOME_NEEDED}, if there are any. */
    REFUSE,
    /** Hides their records from {@code read_committed}. */
    ABORT,
    /** Shows their records. */
    COMMIT
}
