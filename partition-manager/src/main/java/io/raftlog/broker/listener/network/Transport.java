package io.raftlog.broker.listener.network;

import io.raftlog.broker.login.Rejection;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The user event with which {@link ServerTls} tells the pipeline whether a connection is encrypted. It is fired at most
 * once, before the first bytes of the application protocol.
 *
 * <p>Immutable.
 */
public sealed interface Transport {
    /** The client speaks no TLS. */
    record Plain() implements Transport {}

    /**
     * The TLS handshake has succeeded, or the port is behind a proxy that ends TLS.
     *
     * @param chain the client's verified certificates, its own first; empty if it has shown none
     */
    record Encrypted(List<X509Certificate> chain) implements Transport {}

    /**
     * The client began a TLS handshake that did not succeed. The connection is closed after this event.
     *
     * @param detail may be empty
     */
    record Refused(Rejection rejection, String detail) implements Transport {}
}
