package io.raftlog.tools.backup;

import io.raftlog.record.RecordBatch;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** Reads the committed batches of one file in order. Closing releases the file until the next read. Confined to one thread. */
interface BatchReader extends Closeable {
    boolean isAtEnd();

    /** Returns the next batches, which are checked. They have about {@code maxBytes}, and may be none. */
    List<RecordBatch> read(int maxBytes) throws IOException;
}
