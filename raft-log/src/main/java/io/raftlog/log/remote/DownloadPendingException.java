package io.raftlog.log.remote;

import java.util.concurrent.CompletableFuture;

/** A read needs bytes that are being downloaded. No read waits for the bucket, so the caller repeats it when they are {@link #ready}. */
public final class DownloadPendingException extends RemoteReadException {
    private static final long serialVersionUID = 1L;

    private final transient CompletableFuture<Void> ready;

    DownloadPendingException(CompletableFuture<Void> ready) {
        super("the records are being downloaded");
        this.ready = ready;
    }

    /** Completes within seconds, when another attempt has a different result. Never fails. Cancelling it does not stop the download. */
    public CompletableFuture<Void> ready() {
        return ready.copy();
    }

    /** This is an ordinary outcome, so it has no stack trace. */
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
