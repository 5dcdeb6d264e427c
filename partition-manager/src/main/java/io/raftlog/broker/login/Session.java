package io.raftlog.broker.login;

import io.raftlog.broker.access.Caller;
import io.raftlog.protocol.Refusal;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The login of one connection, from its check until it expires, is revoked or is closed. The listener must close it
 * with the connection.
 *
 * <p>Thread-safe.
 */
public final class Session implements AutoCloseable {
    private final Caller caller;
    private final Optional<Instant> expiry;
    private final Supplier<Optional<String>> whyInvalid;
    private final Consumer<Session> onClose;
    private final CompletableFuture<Refusal> ended = new CompletableFuture<>();

    Session(Caller caller, Optional<Instant> expiry, Supplier<Optional<String>> whyInvalid, Consumer<Session> onClose) {
        this.caller = caller;
        this.expiry = expiry;
        this.whyInvalid = whyInvalid;
        this.onClose = onClose;
    }

    /** Returns a session that never ends, for a listener without logins. */
    public static Session anonymous(Caller caller) {
        return new Session(caller, Optional.empty(), Optional::empty, session -> {});
    }

    public Caller caller() {
        return caller;
    }

    /** When the token or the certificate expires; empty for a password. */
    public Optional<Instant> expiry() {
        return expiry;
    }

    /** Whether the session holds at this moment. It may be false shortly before {@link #ended} completes. */
    public boolean isValid() {
        return !ended.isDone() && whyInvalid.get().isEmpty();
    }

    /** Completes when the session has expired or was revoked. Dependent actions must not block. */
    public CompletionStage<Refusal> ended() {
        return ended;
    }

    /** Ends the session if it no longer holds, and returns the reason. */
    Optional<String> endIfInvalid() {
        Optional<String> reason = whyInvalid.get();
        if (reason.isPresent()) {
            close();
            Refusal refusal = Rejection.SESSION_ENDED.refusal();
            ended.complete(new Refusal(refusal.code(), refusal.message() + ": " + reason.get(), refusal.hint()));
        }
        return reason;
    }

    @Override
    public void close() {
        onClose.accept(this);
    }
}
