package io.raftlog.partition;

/** Which records a reader sees. */
public enum Isolation {
    /** All records below the high watermark, including those of open and aborted transactions. */
    READ_UNCOMMITTED,
    /** Only records below the last stable offset. The fetch lists the aborted transactions, which the reader skips. */
    READ_COMMITTED
}
