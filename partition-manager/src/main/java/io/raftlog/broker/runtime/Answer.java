package io.raftlog.broker.runtime;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Optional;

/**
 * The result of a request: a value, or the reason for the refusal.
 *
 * <p>Immutable.
 */
public sealed interface Answer<T> {
    record Given<T>(T value) implements Answer<T> {}

    /** @param leader where to send the request instead, if known */
    record Refused<T>(Refusal refusal, Optional<LeaderRedirect> leader) implements Answer<T> {
        /** The same refusal, as an answer of another type. */
        public <R> Answer<R> as() {
            return new Refused<>(refusal, leader);
        }
    }

    /** The value. Throws a refusal as a {@link RequestException}. */
    default T orThrow() {
        if (this instanceof Refused<T> refused) {
            throw new RequestException(refused.refusal(), refused.leader());
        }
        return ((Given<T>) this).value();
    }

    static <T> Answer<T> of(T value) {
        return new Given<>(value);
    }

    static <T> Answer<T> refused(Refusal refusal) {
        return new Refused<>(refusal, Optional.empty());
    }

    static <T> Answer<T> refused(ErrorCode code, String message, String hint) {
        return refused(new Refusal(code, message, hint));
    }
}
