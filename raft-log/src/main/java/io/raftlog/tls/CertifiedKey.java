package io.raftlog.tls;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;

/**
 * A private key with its certificate.
 *
 * <p>Immutable.
 *
 * @param chain the key's certificate, followed by any intermediate certificates
 */
public record CertifiedKey(PrivateKey key, List<X509Certificate> chain) {
    public CertifiedKey {
        chain = List.copyOf(chain);
    }

    /** Reads a certificate chain and its key, and checks that they belong together. Both may be in the same file. */
    public static CertifiedKey read(Path certificateFile, Path keyFile) throws TlsFileException {
        return of(PemFile.read(certificateFile), PemFile.read(keyFile));
    }

    static CertifiedKey of(PemFile certificateFile, PemFile keyFile) throws TlsFileException {
        List<X509Certificate> chain = certificateFile.certificates();
        if (keyFile.keys().isEmpty()) {
            throw new TlsFileException(
                    keyFile.path(), "has no private key", "give the file with the \"BEGIN PRIVATE KEY\" line");
        }
        PrivateKey key = keyFile.keys().get(0);
        if (!matches(key, chain.get(0))) {
            throw new TlsFileException(
                    keyFile.path(),
                    "is not the RSA or EC key of the first certificate in " + certificateFile.path(),
                    "replace the key and the certificate together, and put the certificate before those of its CAs");
        }
        return new CertifiedKey(key, chain);
    }

    /** Whether the certificate verifies a signature of the key. Only RSA and EC keys work with all TLS providers. */
    static boolean matches(PrivateKey key, X509Certificate certificate) {
        try {
            Signature signature = Signature.getInstance(signatureAlgorithm(key));
            signature.initSign(key);
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            return signature.verify(signed);
        } catch (GeneralSecurityException otherKindOfKey) {
            return false;
        }
    }

    static String signatureAlgorithm(PrivateKey key) {
        return key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
    }

    public X509Certificate certificate() {
        return chain.get(0);
    }

    public Instant expiry() {
        return certificate().getNotAfter().toInstant();
    }

    public String chainPem() {
        return PemFile.encode(chain);
    }

    /** Returns the key as unencrypted PKCS #8. */
    public String keyPem() {
        return PemFile.encode(key);
    }

    @Override
    public String toString() {
        return "CertifiedKey[" + certificate().getSubjectX500Principal() + "]";
    }
}
