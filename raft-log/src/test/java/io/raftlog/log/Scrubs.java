package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.IoThrottle;
import java.io.IOException;
import java.util.Optional;

/** Scrubs a whole log, as a node does over time. */
public final class Scrubs {

    private Scrubs() {}

    /** Opening tolerates missing batches below the checkpoint, but no crash may cause them. */
    public static void assertOpenedIntact(LogInspection log) {
        assertThat(log.firstProblem()).as("acknowledged bytes are missing").isEmpty();
    }

    /** Returns the first problem of the log; empty if it is intact. */
    public static Optional<String> firstProblem(PartitionLog log) throws IOException {
        return firstProblem(log, log.endOffset(), bytes -> true);
    }

    /** Ends early if the throttle returns false. */
    public static Optional<String> firstProblem(PartitionLog log, long committedEnd, IoThrottle throttle)
            throws IOException {
        long offset = log.startOffset();
        for (long before = -1; offset != LogInspection.END && offset != before; ) {
            before = offset;
            offset = log.inspection().scrub(offset, committedEnd, throttle);
        }
        log.inspection().inspectSuspects(committedEnd);
        return log.inspection().firstProblem();
    }
}
