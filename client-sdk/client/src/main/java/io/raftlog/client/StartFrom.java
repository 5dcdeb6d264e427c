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

    /** The end: records acknowledged before the partition is assigned are not read. */
    record End() implements StartFrom {}

    /** The first record with this timestamp or a later one; the end if there is none. */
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
