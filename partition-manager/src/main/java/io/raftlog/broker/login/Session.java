package io.raftlog.broker.login;

import io.raftlog.broker.access.Caller;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The login of one connection, from its check until it expires, is revoked or is closed.
 *
 * <p>Thread-safe.
 */
public final class Session implements AutoCloseable {
    private final Caller caller;
    private final BooleanSupplier valid;
    private final Consumer<Session> onClose;
    private final CompletableFuture<Refusal> ended = new CompletableFuture<>();

    Session(Caller caller, BooleanSupplier valid, Consumer<Session> onClose) {
        this.caller = caller;
        this.valid = valid;
        this.onClose = onClose;
    }

    /** Returns a session that never ends, for a listener without logins. */
    public static Session anonymous(Caller caller) {
        return new Session(caller, () -> true, closed -> {});
    }

    public Caller caller() {
        return caller;
    }

    /** Whether the session holds at this moment. It may be false shortly before {@link #ended} completes. */
    public boolean isValid() {
        return !ended.isDone() && valid.getAsBoolean();
    }

    /** Completes when the session has expired or was revoked. */
    public CompletionStage<Refusal> ended() {
        return ended;
    }

    void end() {
        ended.complete(Refusal.of(ErrorCode.SESSION_ENDED, "the login has expired, or was revoked"));
    }

    @Override
    public void close() {
        onClose.accept(this);
    }
}
