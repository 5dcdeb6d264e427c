package io.raftlog.log;

import io.raftlog.record.RecordBatch;
import java.io.IOException;

/** Reads the cursor's current batch for the cleaner: waits for the I/O throttle and checks the CRC. */
public interface BatchReader {
    /** An operation on a batch. It may run on another thread, and its result must not refer to the batch. */
    interface Work<T> {
        T on(RecordBatch batch) throws IOException;
    }

    <T> T read(BatchCursor cursor, Work<T> work) throws IOException;
}
