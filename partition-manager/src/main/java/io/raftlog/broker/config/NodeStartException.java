package io.raftlog.broker.config;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.net.BindException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.time.Duration;

/** Thrown when a node fails to start. All its resources have been released, so the start can be retried. */
public final class NodeStartException extends Exception {
    private static final long serialVersionUID = 1L;
    private static final Duration MAX_BOOT_TIME = Duration.ofMinutes(10);

    private final transient Refusal refusal;

    public NodeStartException(Refusal refusal) {
        super(refusal.message());
        this.refusal = refusal;
    }

    public NodeStartException(ErrorCode code, String message, String hint) {
        this(new Refusal(code, message, hint));
    }

    public NodeStartException(ErrorCode code, String message, String hint, Throwable cause) {
        super(message, cause);
        this.refusal = new Refusal(code, message, hint);
    }

    /**
     * Returns whether a later start may succeed without an operator, as after a full disk or an I/O error. A wrong or
     * forbidden path is permanent. A failure to resolve or bind an address is transient only shortly after boot, when
     * the network may not be up yet.
     *
     * @param uptime the time since the machine's boot
     */
    public boolean isTransient(Duration uptime) {
        Throwable cause = getCause();
        return switch (refusal.code()) {
            case STORAGE_FAILED ->
                !(cause instanceof AccessDeniedException || cause instanceof FileAlreadyExistsException);
            case CONFIG_BROKEN ->
                uptime.compareTo(MAX_BOOT_TIME) < 0
                        && (cause instanceof UnknownHostException || cause instanceof BindException);
            case INTERNAL -> true;
            default -> refusal.code().retriable();
        };
    }

    /** Returns the error code, the message and a hint for the operator. */
    public Refusal refusal() {
        return refusal;
    }
}
