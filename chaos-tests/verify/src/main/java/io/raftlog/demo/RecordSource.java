package io.raftlog.demo;

import java.io.IOException;

/** Records that can be read repeatedly, always the same ones in the same order, without keeping them in memory. */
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
