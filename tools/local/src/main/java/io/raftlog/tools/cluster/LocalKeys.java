package io.raftlog.tools.cluster;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.Tls;
import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tls.TlsFileException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The keys of a secured local cluster, and the settings with which clients connect to it. All files are in the cluster's
 * directory.
 *
 * <p>Kafka's clients cannot renew a certificate, so they log in with a lasting one for the superuser {@value #USER}.
 *
 * <p>Immutable.
 */
public final class LocalKeys {
    /** The superuser of the certificate in {@link #certificateFile}. */
    public static final String USER = "local";

    private static final Duration USER_LIFETIME = Duration.ofDays(3_650);

    private final Path root;

    LocalKeys(Path root) {
        this.root = root;
    }

    /** The keys in a cluster's directory; empty if the cluster is not secured. */
    static Optional<LocalKeys> in(Path root) {
        return Optional.of(new LocalKeys(root)).filter(keys -> Files.exists(keys.clusterFile()));
    }

    /** The nodes' {@code security.file}. Whoever can read it is the cluster's admin. */
    public Path clusterFile() {
        return root.resolve("cluster.pem");
    }

    /** The certificate of the CA, which clients must trust. */
    public Path caFile() {
        return root.resolve("ca.pem");
    }

    /** The private key and the certificate of {@value #USER}. */
    public Path certificateFile() {
        return root.resolve(USER + ".pem");
    }

    /** The {@link #kafkaConfig()} as a file, for the {@code --command-config} of Kafka's tools. */
    public Path kafkaConfigFile() {
        return root.resolve("client.properties");
    }

    /** The same settings for librdkafka, as {@code kcat -F} reads them. */
    public Path librdkafkaConfigFile() {
        return root.resolve("librdkafka.properties");
    }

    List<Path> files() {
        return List.of(clusterFile(), caFile(), certificateFile(), kafkaConfigFile(), librdkafkaConfigFile());
    }

    /** The settings with which Kafka's Java clients log in as {@value #USER}. */
    public Map<String, String> kafkaConfig() {
        return Map.of(
                "security.protocol", "SSL",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", caFile().toString(),
                "ssl.keystore.type", "PEM",
                "ssl.keystore.location", certificateFile().toString());
    }

    /** The settings with which Kafka's Java clients log in with a password, which must have no quote or backslash. */
    public Map<String, String> kafkaConfig(String user, String password) {
        return Map.of(
                "security.protocol", "SASL_SSL",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", caFile().toString(),
                "sasl.mechanism", "SCRAM-SHA-512",
                "sasl.jaas.config",
                        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"" + user
                                + "\" password=\"" + password + "\";");
    }

    /** Reads the cluster's CA. */
    public ClusterAuthority authority() {
        try {
            return ClusterAuthority.read(clusterFile());
        } catch (TlsFileException e) {
            throw new LocalClusterException(
                    ErrorCode.CERTIFICATE_UNUSABLE,
                    String.valueOf(e.getMessage()),
                    "restore the file, or replace the cluster:  raftlog local start --secure --fresh");
        }
    }

    /** Returns the configuration with TLS and the admin's certificate, which is issued anew for each connection. */
    ClientConfig asAdmin(ClientConfig config) {
        ClusterAuthority authority = authority();
        return config.withTls(Tls.trusting(authority.certificates())).withCredentials(Credentials.certificate(() -> {
            CertifiedKey admin = authority.issueAdmin(Instant.now());
            return new KeyStore.PrivateKeyEntry(admin.key(), admin.chain().toArray(X509Certificate[]::new));
        }));
    }

    /** Creates the CA. Its file appears in one step, because it marks the cluster as secured. */
    void create() {
        try {
            Path next = root.resolve("cluster.pem.next");
            OwnerOnly.write(next, ClusterAuthority.create(Instant.now()).toPem());
            Files.move(next, clusterFile(), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + clusterFile(), e);
        }
    }

    /** Writes the files for clients. The certificates are replaced only after a change of the CA. */
    void writeClientFiles(String kafkaServers) {
        ClusterAuthority authority = authority();
        try {
            if (!Files.exists(certificateFile())
                    || !Files.exists(caFile())
                    || !Files.readString(caFile()).equals(authority.certificatesPem())) {
                CertifiedKey user = authority.issueUser(USER, USER_LIFETIME, Instant.now());
                OwnerOnly.write(certificateFile(), user.keyPem() + user.chainPem());
                OwnerOnly.write(caFile(), authority.certificatesPem());
            }
            writeConfig(kafkaConfigFile(), kafkaServers, kafkaConfig(), Names::propertyValue);
            // The files of librdkafka have no escapes.
            writeConfig(
                    librdkafkaConfigFile(),
                    kafkaServers,
                    Map.of(
                            "security.protocol", "SSL",
                            "ssl.ca.location", caFile().toString(),
                            "ssl.certificate.location", certificateFile().toString(),
                            "ssl.key.location", certificateFile().toString()),
                    UnaryOperator.identity());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the files for clients in " + root, e);
        }
    }

    private static void writeConfig(
            Path file, String servers, Map<String, String> settings, UnaryOperator<String> escape) throws IOException {
        OwnerOnly.write(
                file,
                new TreeMap<>(settings)
                        .entrySet().stream()
                                .map(setting -> setting.getKey() + "=" + escape.apply(setting.getValue()) + "\n")
                                .collect(Collectors.joining("", "bootstrap.servers=" + servers + "\n", "")));
    }
}
