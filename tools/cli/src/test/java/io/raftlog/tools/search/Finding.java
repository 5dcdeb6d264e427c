package io.raftlog.tools.search;

/** A law that a history can break. */
enum Finding {
    /** An acknowledged record has no durable, intact copy, although no fault has destroyed the last one. */
    LAST_COPY_REMOVED,
    /** The faults have ended and the operator has followed the hints, but a record with an intact copy cannot be read. */
    UNREADABLE,
    /** As {@link #UNREADABLE}, for a partition that accepts no records. */
    UNWRITABLE,
    WRONG_BYTES,
    ABORTED_VALUE_READ,
    /** A reader has passed the offset of a committed record without getting it, or has got it at another offset. */
    LOGS_DIFFER,
    TWO_LEADERS_IN_A_TERM,
    /** Two Raft logs have different entries with the same index and term, or before such entries. */
    RAFT_LOGS_DIFFER,
    /** A node has quarantined a replica, although no step has harmed its files. */
    INTACT_REPLICA_QUARANTINED,
    /** A node has halted or was refused, although no step has harmed its files or its disk. */
    INTACT_NODE_STOPPED,
    /** No volume has the metadata, although no fault has destroyed its last copy. Or a volume has lost it beside another founding. */
    METADATA_REMOVED,
    /** A second founding passes health or acknowledges records, although it can meet the first. Or a setting has forbidden it. */
    SECOND_FOUNDING,
    /** The restore of a backup lacks a record that was readable before and after the backup. */
    BACKUP_SHORT,
    /** A backup that {@code --keep} had to spare is gone, or one that is listed cannot be restored. */
    BACKUP_LOST,
    /** {@code restore --tiered} succeeds without a record that the leader serves from the bucket, and names no history that has it. */
    RESTORE_SHORT,
    /** As {@link #RESTORE_SHORT}, but it fails. */
    RESTORE_REFUSED,
    /** A clone has deleted an object with records that its original owes, or the original's newest manifest. */
    CLONE_DELETED
}
