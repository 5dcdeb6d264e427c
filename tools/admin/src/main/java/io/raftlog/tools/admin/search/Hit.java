package io.raftlog.tools.admin.search;

import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.schema.Decoded;

/** One result of a search: a matching record, or offsets that could not be searched. */
public sealed interface Hit {
    OffsetRange offsets();

    /** Milliseconds since 1970; −1 for none. */
    long timestamp();

    /** @param record the stored bytes */
    record Match(RecordView record, Decoded decoded) implements Hit {
        @Override
        public OffsetRange offsets() {
            return new OffsetRange(record.partition(), record.offset(), record.offset() + 1);
        }

        @Override
        public long timestamp() {
            return record.timestamp();
        }
    }

    /** @param reason why the offsets were skipped, such as "too large to show: …" */
    record Skipped(OffsetRange offsets, long timestamp, String reason) implements Hit {}
}
