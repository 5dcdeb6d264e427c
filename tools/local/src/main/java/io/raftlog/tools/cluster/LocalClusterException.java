package io.raftlog.tools.cluster;

import io.raftlog.protocol.ErrorCode;
import java.util.List;

/** Thrown when an operation on a local cluster fails. It carries an error code and advice for the user. */
public final class LocalClusterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final transient List<String> advice;

    LocalClusterException(ErrorCode code, String message, String... advice) {
        super(message);
        this.code = code;
        this.advice = List.of(advice);
    }

    public ErrorCode code() {
        return code;
    }

    public List<String> advice() {
        return advice;
    }

    /** Whether a port was in use, so that a retry with other ports may succeed. */
    public boolean isPortConflict() {
        return code == ErrorCode.ADDRESS_IN_USE
                || advice.stream().anyMatch(line -> line.contains(ErrorCode.ADDRESS_IN_USE.label()));
    }
}
