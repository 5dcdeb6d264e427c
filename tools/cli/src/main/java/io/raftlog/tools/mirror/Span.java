package io.raftlog.tools.mirror;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchValidator;

/** A range of offsets in the source's log, from {@link #baseOffset} to {@link #nextOffset}, exclusive. Immutable. */
public sealed interface Span {
    long baseOffset();

    long nextOffset();

    /** Committed records, in a batch that the target accepts as a copy. */
    record Records(RecordBatch batch) implements Span {
        @Override
        public long baseOffset() {
            return batch.baseOffset();
        }

        @Override
        public long nextOffset() {
            return batch.nextOffset();
        }
    }

    /** Offsets that a {@code read_committed} consumer skips: markers and aborted records. */
    record Gap(long baseOffset, long nextOffset) implements Span {}

    /** A batch that cannot be copied. */
    record Invalid(long baseOffset, long nextOffset, String reason) implements Span {}

    /** The span of a committed batch, whose checksum the caller has verified. */
    static Span of(RecordBatch batch) {
        return batch.sizeInBytes() <= RecordBatch.MAX_BYTES
                ? new Records(batch.asCopy())
                : new Invalid(
                        batch.baseOffset(),
                        batch.nextOffset(),
                        "it has " + batch.sizeInBytes() + " bytes, and a batch may have " + RecordBatch.MAX_BYTES);
    }

    /** Returns this span, or an invalid one if the target would refuse its records. It decompresses them. */
    default Span validated() {
        if (!(this instanceof Records records)) {
            return this;
        }
        return RecordBatchValidator.validateCopy(records.batch().buffer())
                .refusal()
                // A batch is not invalid just because this process cannot load its codec.
                .filter(refusal -> refusal.code() != ErrorCode.UNSUPPORTED_BATCH)
                .<Span>map(refusal -> new Invalid(baseOffset(), nextOffset(), refusal.message()))
                .orElse(this);
    }
}
