package io.raftlog.broker.config;

/** The values of {@code listener.<name>.security}. */
public enum ListenerSecurity {
    /** The listener has TLS and logins. */
    ON,
    /** A proxy has ended TLS, so the listener takes logins on plain connections too, as Kafka's {@code SASL_PLAINTEXT}. */
    PROXY,
    /** The listener has neither TLS nor logins, so all its callers are anonymous. */
    OFF
}
