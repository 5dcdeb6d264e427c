package io.raftlog.client;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The certificate authorities (CAs) that a client trusts. The client sends nothing to a node whose certificate does not
 * come from one of them, or does not have the host name that was dialed. Neither check can be switched off.
 *
 * <p>The client uses the JDK's TLS. {@code raftlog-client-unshaded} uses BoringSSL instead if {@code
 * io.netty:netty-tcnative-boringssl-static} is on the class path.
 *
 * <p>Immutable.
 */
public sealed interface Tls {
    /** Trusts the CAs of the JVM, which suits nodes with certificates of a public CA. */
    static Tls systemTrust() {
        return new SystemTrust();
    }

    /**
     * Trusts only the certificates in a PEM file, such as the output of {@code raftlog security ca}. The file is read
     * for each new connection, so it can be replaced while the client runs.
     */
    static Tls trusting(Path caFile) {
        return new CaFile(caFile);
    }

    /** Trusts only these certificates. */
    static Tls trusting(List<X509Certificate> authorities) {
        return new CaCertificates(authorities);
    }

    /** See {@link Tls#systemTrust}. */
    record SystemTrust() implements Tls {}

    /** See {@link Tls#trusting(Path)}. */
    record CaFile(Path path) implements Tls {}

    /** See {@link Tls#trusting(List)}. */
    record CaCertificates(List<X509Certificate> authorities) implements Tls {
        public CaCertificates {
            authorities = List.copyOf(authorities);
            if (authorities.isEmpty()) {
                throw new IllegalArgumentException("no certificate to trust");
            }
        }

        @Override
        public String toString() {
            return "CaCertificates"
                    + authorities.stream()
                            .map(X509Certificate::getSubjectX500Principal)
                            .toList();
        }
    }
}
