package io.raftlog.broker.group.hosted;

import io.raftlog.broker.access.Caller;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A {@link Caller} as the principal of Kafka's request context (KIP-189). Kafka's classes pass only that context around,
 * and a principal's name alone is not enough to authorize a request.
 *
 * <p>Immutable.
 */
final class CallerPrincipal extends KafkaPrincipal {
    private final Caller caller;

    CallerPrincipal(Caller caller) {
        super(USER_TYPE, caller.user());
        this.caller = caller;
    }

    Caller caller() {
        return caller;
    }
}
