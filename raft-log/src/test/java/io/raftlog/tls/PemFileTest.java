package io.raftlog.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.time.Instant;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.util.io.pem.PemObject;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PemFileTest {
    private static final ClusterAuthority CA = ClusterAuthority.create(Instant.EPOCH);
    private static final CertifiedKey USER = CA.issueUser("shop", Duration.ofDays(1), Instant.EPOCH);

    @TempDir
    private Path folder;

    @Test
    void aKeyAndItsCertificateMayShareAFileFromWindows() throws IOException {
        Path file = write("\uFEFF" + (USER.keyPem() + USER.chainPem()).replace("\n", "\r\n"));

        assertThat(CertifiedKey.read(file, file)).isEqualTo(USER);
    }

    @Test
    void theKeyThatOpensslEcparamWritesIsRead() throws IOException {
        var sec1 = new org.bouncycastle.asn1.sec.ECPrivateKey(
                256, ((ECPrivateKey) USER.key()).getS(), SECObjectIdentifiers.secp256r1);
        Path key = write(pem(new PemObject("EC PARAMETERS", SECObjectIdentifiers.secp256r1.getEncoded()))
                + pem(new PemObject("EC PRIVATE KEY", sec1.getEncoded())));

        assertThat(CertifiedKey.read(write(USER.chainPem()), key).certificate()).isEqualTo(USER.certificate());
    }

    @Test
    void anRsaKeyOfPkcs1IsRead() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(512);
        PrivateKey key = generator.generateKeyPair().getPrivate();

        assertThat(pem(key)).startsWith("-----BEGIN RSA PRIVATE KEY");
        assertThat(PemFile.read(write(pem(key))).keys()).containsExactly(key);
    }

    @Test
    void aRefusalNamesTheFileAndTheReasonButNoPartOfTheKey() throws IOException {
        Path certificate = write(USER.chainPem());
        String key = USER.keyPem();

        assertRefused(certificate, folder.resolve("missing"), "does not exist");
        assertRefused(certificate, certificate, "has no private key");
        assertRefused(certificate, write(key.substring(0, key.length() - 30)), "is cut short or damaged");
        assertRefused(certificate, write(CA.issueAdmin(Instant.EPOCH).keyPem()), "is not the RSA or EC key");
        assertRefused(
                certificate,
                write(key.replace("BEGIN PRIVATE KEY-----\n", """
                                BEGIN EC PRIVATE KEY-----
                                Proc-Type: 4,ENCRYPTED
                                DEK-Info: AES-128-CBC,00000000000000000000000000000000

                                """).replace("END PRIVATE", "END EC PRIVATE")),
                "has a key that is encrypted");
    }

    @Test
    void theClusterFileNeedsItsKey() throws IOException {
        Path file = write(CA.certificatesPem());

        assertThatThrownBy(() -> ClusterAuthority.read(file)).hasMessage(file + " lacks the private key of its CA");
    }

    private static void assertRefused(Path certificate, Path key, String reason) {
        assertThatThrownBy(() -> CertifiedKey.read(certificate, key))
                .isInstanceOf(TlsFileException.class)
                .hasMessageStartingWith(key + " " + reason)
                .hasMessageNotContaining(USER.keyPem().lines().toList().get(1))
                .hasNoCause();
    }

    private Path write(String text) throws IOException {
        return Files.writeString(Files.createTempFile(folder, "", ".pem"), text);
    }

    private static String pem(Object block) throws IOException {
        var text = new StringWriter();
        try (var writer = new JcaPEMWriter(text)) {
            writer.writeObject(block);
        }
        return text.toString();
    }
}
