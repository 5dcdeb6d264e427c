package io.raftlog.partition;

/** The isolation level of a fetch. */
public enum Isolation {
    /** All records below the high watermark, including those of open and aborted transactions. */
    READ_UNCOMMITTED,
    /** Only records below the last stable offset. The fetch lists the aborted transactions, which the reader skips. */
    READ_COMMITTED
}
