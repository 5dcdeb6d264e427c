package io.raftlog.demo;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Records that can be read repeatedly, always the same ones in the same order, without keeping them in memory. */
interface RecordSource {
    Reader open() throws IOException;

    /** A description of the records, which is printed before the demo starts. */
    String description();

    /** Reads all records once. Confined to one thread. */
    interface Reader extends Closeable {
        /** Returns the next record, or null at the end. */
        @Nullable
        DemoRecord next() throws IOException;
    }
}
