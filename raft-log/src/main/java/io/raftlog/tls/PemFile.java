package io.raftlog.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.SmallFile;
import io.raftlog.protocol.Names;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CRLHolder;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CRLConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/**
 * The certificates, CRLs and private keys of a PEM file (RFC 7468), in their order. A key may be in the form of
 * PKCS #8, PKCS #1 ({@code RSA PRIVATE KEY}) or SEC 1 ({@code EC PRIVATE KEY}).
 *
 * <p>Immutable.
 */
public final class PemFile {
    private static final int MAX_BYTES = 1 << 20;
    private static final int LINE_LENGTH = 64;
    private static final String PEM_HINT =
            "give a file with \"-----BEGIN\" lines; convert a key store with: openssl pkcs12 -nodes -in FILE";

    private final Path path;
    private final List<X509Certificate> certificates = new ArrayList<>();
    private final List<X509CRL> crls = new ArrayList<>();
    private final List<PrivateKey> keys = new ArrayList<>();

    private PemFile(Path path) {
        this.path = path;
    }

    public static PemFile read(Path path) throws TlsFileException {
        return parse(path, text(path));
    }

    static String text(Path path) throws TlsFileException {
        try {
            return new String(SmallFile.read(path, MAX_BYTES), ISO_8859_1);
        } catch (NoSuchFileException e) {
            throw new TlsFileException(path, "does not exist", "check the path, or copy the file there");
        } catch (AccessDeniedException e) {
            String user = System.getProperty("user.name");
            throw new TlsFileException(
                    path,
                    "cannot be read by the user " + user,
                    "give it to that user: chown " + Names.shellWord(user) + " "
                            + Names.shellWord(path.toAbsolutePath().toString()));
        } catch (CorruptLogException e) {
            throw new TlsFileException(path, "is too long for a PEM file", PEM_HINT);
        } catch (IOException e) {
            throw new TlsFileException(path, "cannot be read: " + e.getMessage(), "check the path");
        }
    }

    static PemFile parse(Path path, String text) throws TlsFileException {
        var file = new PemFile(path);
        // Some editors begin a file with the byte order mark of UTF-8, which would hide the first BEGIN line.
        try (var parser = new PEMParser(new StringReader(text.replaceFirst("^\u00ef\u00bb\u00bf", "")))) {
            for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
                file.add(block);
            }
        } catch (TlsFileException e) {
            throw e;
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            // The parser's message is dropped, because it may quote a part of a key.
            throw new TlsFileException(path, "is cut short or damaged", "copy the whole file again");
        }
        return file;
    }

    /** Ignores other blocks, such as the {@code EC PARAMETERS} that OpenSSL writes before a key. */
    private void add(Object block) throws IOException, GeneralSecurityException {
        if (block instanceof X509CertificateHolder certificate) {
            certificates.add(new JcaX509CertificateConverter().getCertificate(certificate));
        } else if (block instanceof X509CRLHolder crl) {
            crls.add(new JcaX509CRLConverter().getCRL(crl));
        } else if (block instanceof PrivateKeyInfo key) {
            keys.add(new JcaPEMKeyConverter().getPrivateKey(key));
        } else if (block instanceof PEMKeyPair pair) {
            add(pair.getPrivateKeyInfo());
        } else if (block instanceof PEMEncryptedKeyPair || block instanceof PKCS8EncryptedPrivateKeyInfo) {
            throw new TlsFileException(
                    path,
                    "has a key that is encrypted",
                    "decrypt it: openssl pkey -in " + Names.shellWord(path.toString()) + " -out NEW_FILE");
        }
    }

    public Path path() {
        return path;
    }

    /** @throws TlsFileException if the file has no certificate */
    public List<X509Certificate> certificates() throws TlsFileException {
        if (certificates.isEmpty()) {
            throw new TlsFileException(path, "has no certificate", PEM_HINT);
        }
        return List.copyOf(certificates);
    }

    List<X509CRL> crls() {
        return List.copyOf(crls);
    }

    List<PrivateKey> keys() {
        return List.copyOf(keys);
    }

    public static String encode(List<X509Certificate> certificates) {
        var text = new StringBuilder();
        for (X509Certificate certificate : certificates) {
            try {
                text.append(block("CERTIFICATE", certificate.getEncoded()));
            } catch (CertificateEncodingException e) {
                throw new IllegalStateException("cannot encode a certificate that was decoded before", e);
            }
        }
        return text.toString();
    }

    /** Encodes the key as PKCS #8, which is the only form that all Java clients read. */
    static String encode(PrivateKey key) {
        return block("PRIVATE KEY", key.getEncoded());
    }

    private static String block(String label, byte[] der) {
        String base64 = Base64.getMimeEncoder(LINE_LENGTH, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n";
    }
}
