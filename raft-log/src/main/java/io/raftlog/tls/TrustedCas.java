package io.raftlog.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A set of CAs that validates certificate chains (RFC 5280). An empty set trusts nobody: it never falls back to the
 * CAs of the system.
 *
 * <p>Immutable.
 */
public final class TrustedCas {
    /** The key exchange that the JDK passes to a trust manager in TLS 1.3. */
    private static final String AUTH_TYPE = "UNKNOWN";

    private final @Nullable X509TrustManager validator;
    private final List<X509CRL> crls;

    TrustedCas(List<X509Certificate> certificates) {
        this(certificates, List.of());
    }

    /** @param crls trusted like the CAs beside them. An outdated one still applies, and does not shut out everybody */
    TrustedCas(List<X509Certificate> certificates, List<X509CRL> crls) {
        this.crls = List.copyOf(crls);
        // A chain may omit an intermediate CA that is a trust anchor, so a revoked CA must not become one.
        List<X509Certificate> anchors =
                certificates.stream().filter(ca -> !isRevoked(ca, crls)).toList();
        this.validator = anchors.isEmpty() ? null : trustManagerOf(anchors);
    }

    /** The JDK's trust manager for exactly these CAs. */
    public static X509TrustManager trustManagerOf(List<X509Certificate> certificates) {
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (X509Certificate certificate : certificates) {
                store.setCertificateEntry("ca-" + store.size(), certificate);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            return (X509TrustManager) factory.getTrustManagers()[0];
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("this JVM cannot validate certificates", e);
        }
    }

    void checkClient(List<X509Certificate> chain) throws CertificateException {
        validator().checkClientTrusted(chain.toArray(X509Certificate[]::new), AUTH_TYPE);
        requireUnrevoked(chain);
    }

    void checkServer(List<X509Certificate> chain) throws CertificateException {
        validator().checkServerTrusted(chain.toArray(X509Certificate[]::new), AUTH_TYPE);
        requireUnrevoked(chain);
    }

    private void requireUnrevoked(List<X509Certificate> chain) throws CertificateException {
        for (X509Certificate certificate : chain) {
            if (isRevoked(certificate, crls)) {
                throw new CertificateException("a CRL revokes " + certificate.getSubjectX500Principal());
            }
        }
    }

    private static boolean isRevoked(X509Certificate certificate, List<X509CRL> crls) {
        return crls.stream().anyMatch(crl -> crl.isRevoked(certificate));
    }

    private X509TrustManager validator() throws CertificateException {
        if (validator == null) {
            throw new CertificateException("no CA is trusted");
        }
        return validator;
    }
}
