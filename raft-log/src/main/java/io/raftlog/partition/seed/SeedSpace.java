package io.raftlog.partition.seed;

import java.io.IOException;

/**
 * Reports the disk space that is available for seed downloads.
 *
 * <p>Thread-safe.
 */
@FunctionalInterface
public interface SeedSpace {
    /** Returns the number of bytes that may currently be written. The result may be negative. */
    long bytes() throws IOException;
}
