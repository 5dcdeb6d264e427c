package io.raftlog.tools.cli.local;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A company's CA, which writes its certificates as cert-manager does. They are valid for a day. */
final class CertManager {
    private static final X500Principal NAME = new X500Principal("CN=company");

    private final KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
    private final X509CertificateHolder root =
            sign(builder(NAME, keys).addExtension(Extension.basicConstraints, true, new BasicConstraints(true)));

    CertManager() throws Exception {}

    /** Writes {@code ca.crt}, a {@code tls.crt} for loopback without the root, and a {@code tls.key} in PKCS #1 form. */
    Path issue(Path secret, String subject, String uri) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        KeyPair pair = generator.generateKeyPair();
        GeneralName[] names = {
            new GeneralName(GeneralName.iPAddress, "127.0.0.1"),
            new GeneralName(GeneralName.uniformResourceIdentifier, uri)
        };
        Files.createDirectories(secret);
        write(secret.resolve("ca.crt"), root);
        write(
                secret.resolve("tls.crt"),
                sign(builder(new X500Principal(subject), pair)
                        .addExtension(Extension.subjectAlternativeName, subject.isEmpty(), new GeneralNames(names))));
        write(secret.resolve("tls.key"), pair.getPrivate());
        return secret;
    }

    private static X509v3CertificateBuilder builder(X500Principal subject, KeyPair pair) {
        Instant start = Instant.now().minusSeconds(60);
        return new JcaX509v3CertificateBuilder(
                NAME,
                BigInteger.valueOf(System.nanoTime()).abs(),
                Date.from(start),
                Date.from(start.plus(Duration.ofDays(1))),
                subject,
                pair.getPublic());
    }

    private X509CertificateHolder sign(X509v3CertificateBuilder builder) throws Exception {
        return builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()));
    }

    private static void write(Path file, Object block) throws IOException {
        try (var pem = new JcaPEMWriter(Files.newBufferedWriter(file))) {
            pem.writeObject(block);
        }
    }
}
