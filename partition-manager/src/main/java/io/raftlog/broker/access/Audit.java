package io.raftlog.broker.access;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.ErrorCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives the logins and the changes of a node for its audit log and its metrics. No argument may contain a secret.
 *
 * <p>Thread-safe. It is called on network threads, and blocks only if changes outrun the disk.
 */
public interface Audit {
    Audit NONE = new Audit() {};

    /** @param mechanism from a fixed set, because it is a metric label: {@code SCRAM-SHA-512}, {@code certificate} */
    default void loggedIn(Caller caller, String mechanism) {}

    /**
     * @param claimedUser whom the caller claimed to be; empty if it did not get that far
     * @param mechanism from a fixed set, never the client's own text
     * @param cause for the operator only, such as "unknown user"
     */
    default void loginFailed(Caller caller, String claimedUser, String mechanism, String cause) {}

    /**
     * Called when a request has changed users, ACLs, quotas, the security mode or the defaults of topics.
     *
     * @param what such as "created user shop"
     */
    default void changed(Caller caller, String request, String what) {}

    /**
     * Records the effects of a request, unless it was refused. One whose outcome is unknown may be in force.
     *
     * @param failure null if the request has succeeded
     */
    default void attempted(Caller caller, String request, List<String> effects, @Nullable Throwable failure) {
        boolean refused = RequestException.find(failure)
                .filter(known -> known.code().outcome() == ErrorCode.Outcome.DID_NOT_HAPPEN)
                .isPresent();
        if (!refused) {
            effects.forEach(effect -> changed(caller, request, failure == null ? effect : "possibly " + effect));
        }
    }
}
