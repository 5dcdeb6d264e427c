package io.raftlog.tools.kafka;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.Tls;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.PemFile;
import io.raftlog.tls.TlsFileException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/**
 * What a client needs to connect over TLS and to log in, with a password or with a certificate.
 *
 * <p>Immutable.
 *
 * @param authorities the CAs to trust, as PEM text; empty for those of the system
 */
public record ClientLogin(
        Optional<String> authorities, String user, Optional<String> password, Optional<CertifiedKey> certificate) {
    public static final String MECHANISM = "SCRAM-SHA-512";

    /**
     * Returns the TLS and the login of an SDK client, or empty if it uses neither.
     *
     * @throws IllegalArgumentException if the client logs in with a token
     */
    public static Optional<ClientLogin> of(ClientConfig config) throws TlsFileException {
        Credentials credentials = config.credentials();
        if (credentials instanceof Credentials.Token) {
            throw new IllegalArgumentException("this command uses Kafka's client, and cannot give it a token");
        }
        if (credentials instanceof Credentials.Password login) {
            return Optional.of(new ClientLogin(
                    authorities(config), login.user(), Optional.of(login.password()), Optional.empty()));
        }
        return config.tls() == null && credentials == null
                ? Optional.empty()
                : Optional.of(new ClientLogin(authorities(config), "", Optional.empty(), certificate(config)));
    }

    private static Optional<CertifiedKey> certificate(ClientConfig config) throws TlsFileException {
        if (config.credentials() instanceof Credentials.CertificateFiles files) {
            return Optional.of(CertifiedKey.read(files.chainFile(), files.keyFile()));
        }
        if (config.credentials() instanceof Credentials.Certificate supplied) {
            KeyStore.PrivateKeyEntry entry = supplied.certificates().get();
            return Optional.of(new CertifiedKey(
                    entry.getPrivateKey(),
                    Stream.of(entry.getCertificateChain())
                            .map(X509Certificate.class::cast)
                            .toList()));
        }
        return Optional.empty();
    }

    /**
     * Returns the CAs that an SDK client trusts, as PEM text; empty for those of the system. The text is encoded anew,
     * because the file may be {@code cluster.pem}, which also has the CA's key.
     */
    public static Optional<String> authorities(ClientConfig config) throws TlsFileException {
        List<X509Certificate> trusted = config.tls() instanceof Tls.CaFile file
                ? PemFile.read(file.path()).certificates()
                : config.tls() instanceof Tls.CaCertificates given ? given.authorities() : List.of();
        return trusted.isEmpty() ? Optional.empty() : Optional.of(PemFile.encode(trusted));
    }

    /** The value of {@code security.protocol}. */
    public String protocol() {
        return password.isPresent() ? "SASL_SSL" : "SSL";
    }

    /** The settings of Kafka's Java client. Certificates are given as PEM text (KIP-651), so they need no key store. */
    public Map<String, String> settings() {
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("security.protocol", protocol());
        password.ifPresent(text -> {
            settings.put("sasl.mechanism", MECHANISM);
            settings.put(
                    "sasl.jaas.config",
                    ScramLoginModule.class.getName() + " required username=" + quoted(user) + " password="
                            + quoted(text) + ";");
        });
        authorities.ifPresent(pem -> {
            settings.put("ssl.truststore.type", "PEM");
            settings.put("ssl.truststore.certificates", pem);
        });
        certificate.ifPresent(issued -> {
            settings.put("ssl.keystore.type", "PEM");
            settings.put("ssl.keystore.certificate.chain", issued.chainPem());
            settings.put("ssl.keystore.key", issued.keyPem());
        });
        return settings;
    }

    private static String quoted(String text) {
        return '"'
                + text.replace("\\", "\\\\")
                        .replace("\"", "\\\"")
                        .replace("\n", "\\n")
                        .replace("\r", "\\r")
                + '"';
    }

    @Override
    public String toString() {
        return "ClientLogin[user=" + user + "]";
    }
}
