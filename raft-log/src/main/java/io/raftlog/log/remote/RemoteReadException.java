package io.raftlog.log.remote;

import java.io.IOException;

/** Records that are only in the bucket cannot be read now. That says nothing about whether they exist, and a later read may succeed. */
public class RemoteReadException extends IOException {
    private static final long serialVersionUID = 1L;

    public RemoteReadException(String message) {
        super(message);
    }

    RemoteReadException(Throwable cause) {
        super(cause.getMessage(), cause);
    }
}
