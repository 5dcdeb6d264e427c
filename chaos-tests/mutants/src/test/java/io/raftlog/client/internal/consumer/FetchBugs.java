package io.raftlog.client.internal.consumer;

import io.raftlog.record.RecordBatch;

/** Injected bugs in the consumer's fetch path. */
public final class FetchBugs {
    private FetchBugs() {}

    /** Does not check the CRC. */
    public static boolean trusted(RecordBatch batch) {
        return true;
    }
}
