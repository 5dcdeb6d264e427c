package io.raftlog.demo;

import java.io.IOException;

/**
 * A repeatable stream of records. Each pass yields the same records in the same order. The source does not hold the
 * records in memory.
 */
interface RecordSource {
    /** Passes all records to the sink, in order. */
    void forEach(Sink sink) throws IOException, InterruptedException;

    /** A description of the records, which is printed before the demo starts. */
    String description();

    /** Receives the records of a source. */
    interface Sink {
        void accept(DemoRecord record) throws IOException, InterruptedException;
    }
}
