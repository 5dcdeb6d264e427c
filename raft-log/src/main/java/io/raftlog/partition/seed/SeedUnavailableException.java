package io.raftlog.partition.seed;

import java.io.IOException;

/** Thrown if no seed is currently available, or there is not enough disk space for it. This error is retriable. */
public final class SeedUnavailableException extends IOException {
    private static final long serialVersionUID = 1L;

    public SeedUnavailableException(String message) {
        super(message);
    }
}
