package io.raftlog.demo;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Records that can be read repeatedly, always the same ones in the same order, without keeping them in memory. */
interface RecordSource {
    Reader open() throws IOException;

    /** Printed before the demo starts. */
    String description();

    /** Reads all records once. Confined to one thread. */
    interface Reader extends Closeable {
        /** Null at the end. */
        @Nullable
        DemoRecord next() throws IOException;
    }
}
