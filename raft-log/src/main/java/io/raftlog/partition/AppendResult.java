package io.raftlog.partition;

import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;

/** The result of an append. */
public sealed interface AppendResult {
    /**
     * The batch is on disk on a majority of the replicas.
     *
     * @param baseOffset offset of its first record; for a duplicate, the offset assigned to the original
     * @param logAppendTime the log append time of the batch's records; {@link RecordBatch#NO_TIMESTAMP} if they keep
     *     the producer's timestamps, or if the batch is a duplicate of one that was already committed
     */
    record Appended(long baseOffset, boolean duplicate, long logStartOffset, long logAppendTime)
            implements AppendResult {
        public Appended(long baseOffset, boolean duplicate, long logStartOffset) {
            this(baseOffset, duplicate, logStartOffset, RecordBatch.NO_TIMESTAMP);
        }
    }

    /** The batch was not appended, or the outcome is unknown. The error code says which. */
    record Refused(Refusal refusal) implements AppendResult {}
}
