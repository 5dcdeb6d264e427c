import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.stream.Stream;

/**
 * Writes the certificates of a directory to a trust store: {@code TrustStore DIRECTORY FILE}. The format is PKCS #12 without
 * a password, as in the JDK's own builds. It has no salt and no time, so each run gives the same bytes.
 */
class TrustStore {
    public static void main(String[] arguments) throws Exception {
        System.setProperty("keystore.pkcs12.certProtectionAlgorithm", "NONE");
        System.setProperty("keystore.pkcs12.macAlgorithm", "NONE");
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        try (Stream<Path> files = Files.list(Path.of(arguments[0]))) {
            for (Path file : files.sorted().toList()) {
                try (InputStream in = Files.newInputStream(file)) {
                    store.setCertificateEntry(
                            "ca-" + store.size(),
                            CertificateFactory.getInstance("X.509").generateCertificate(in));
                }
            }
        }
        try (OutputStream out = Files.newOutputStream(Path.of(arguments[1]))) {
            store.store(out, null);
        }
    }
}
