package io.raftlog.partition.seed;

import java.io.IOException;

/** Thrown if seed data has a wrong CRC, name, size or order. The invalid data is discarded. */
public final class SeedRejectedException extends IOException {
    private static final long serialVersionUID = 1L;

    public SeedRejectedException(String message) {
        super(message);
    }

    public SeedRejectedException(String message, Throwable cause) {
        super(message, cause);
    }
}
