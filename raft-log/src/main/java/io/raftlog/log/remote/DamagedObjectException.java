package io.raftlog.log.remote;

import java.io.IOException;

/** The bucket has responded, but an object is missing or has the wrong content. The message names it. */
public final class DamagedObjectException extends IOException {
    private static final long serialVersionUID = 1L;

    public DamagedObjectException(String message) {
        super(message);
    }
}
