package io.raftlog.client;

import java.time.Instant;

/**
 * Where to begin in a partition that has no position yet.
 *
 * <p>Immutable.
 */
public sealed interface StartFrom {
    /** The log start offset. */
    record Beginning() implements StartFrom {}

    /** The end offset. Records that were acknowledged before the partition was assigned are skipped. */
    record End() implements StartFrom {}

    /** The first record whose timestamp is at or after {@code time}, or the end offset if there is no such record. */
    record At(Instant time) implements StartFrom {}

    static StartFrom beginning() {
        return new Beginning();
    }

    static StartFrom end() {
        return new End();
    }

    static StartFrom at(Instant time) {
        return new At(time);
    }
}
