package io.raftlog.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A company's CA, which signs whatever it is asked to. Its certificates allow every usage. */
final class TestCa {
    private static final X500Principal NAME = new X500Principal("CN=company");

    private final CertifiedKey ca;

    TestCa() throws Exception {
        KeyPair keys = newKeys();
        this.ca = sign(NAME, keys, keys.getPrivate(), Duration.ofDays(365), true);
    }

    /** An intermediate CA. */
    TestCa(TestCa parent) throws Exception {
        this.ca = sign(NAME, newKeys(), parent.ca.key(), Duration.ofDays(365), true);
    }

    CertifiedKey key() {
        return ca;
    }

    CertifiedKey issue(String subject, String... uris) throws Exception {
        return issue(Duration.ofDays(100), subject, uris);
    }

    CertifiedKey issue(Duration lifetime, String subject, String... uris) throws Exception {
        return sign(new X500Principal(subject), newKeys(), ca.key(), lifetime, false, uris);
    }

    Path write(Path file) throws IOException {
        return Files.writeString(file, ca.chainPem());
    }

    /** Appends a CRL to the file. */
    void revoke(CertifiedKey key, Path file) throws Exception {
        Date now = Date.from(Instant.now());
        try (var pem = new JcaPEMWriter(Files.newBufferedWriter(file, StandardOpenOption.APPEND))) {
            pem.writeObject(new JcaX509v2CRLBuilder(NAME, now)
                    .addCRLEntry(key.certificate().getSerialNumber(), now, CRLReason.keyCompromise)
                    .build(new JcaContentSignerBuilder("SHA256withECDSA").build(ca.key())));
        }
    }

    private static CertifiedKey sign(
            X500Principal subject, KeyPair keys, PrivateKey signer, Duration lifetime, boolean isCa, String... uris)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        Instant now = Instant.now();
        var builder = new JcaX509v3CertificateBuilder(
                NAME,
                BigInteger.valueOf(System.nanoTime()).abs(),
                Date.from(now.minus(Duration.ofDays(10))),
                Date.from(now.plus(lifetime)),
                subject,
                keys.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(isCa));
        if (uris.length > 0) {
            builder.addExtension(
                    Extension.subjectAlternativeName,
                    false,
                    new GeneralNames(Stream.of(uris)
                            .map(uri -> new GeneralName(GeneralName.uniformResourceIdentifier, uri))
                            .toArray(GeneralName[]::new)));
        }
        var signed = builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer));
        return new CertifiedKey(keys.getPrivate(), List.of(new JcaX509CertificateConverter().getCertificate(signed)));
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        return generator.generateKeyPair();
    }
}
