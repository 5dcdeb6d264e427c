package io.raftlog.broker.config;

import static io.raftlog.broker.config.ConfigSource.broken;
import static org.apache.kafka.common.config.ConfigDef.Importance.HIGH;
import static org.apache.kafka.common.config.ConfigDef.Importance.MEDIUM;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.raftlog.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * The settings for a node's keys and certificates.
 *
 * <p>Immutable.
 *
 * @param off whether the operator allows the node to be open to other machines, with {@code security=off}
 * @param files empty if the node has no keys
 * @param extraHosts the names that the node's own certificate has besides its addresses
 * @param principalRules Kafka's rules that map the subject of another CA's certificate to a user
 */
public record TlsSettings(boolean off, Optional<TlsFiles> files, List<String> extraHosts, String principalRules) {
    public static final String SECURITY = "security";
    public static final String SECURITY_FILE = "security.file";
    private static final String RAFT_CERTIFICATE = "raft.tls.certificate";
    private static final String RAFT_KEY = "raft.tls.key";
    private static final String RAFT_CA = "raft.tls.ca";
    private static final String CERTIFICATE = "tls.certificate";
    private static final String KEY = "tls.key";
    private static final String CLIENT_CA = "tls.client.ca";
    private static final String PRINCIPAL_RULES = "ssl.principal.mapping.rules";
    private static final String DEFAULT_RULES = "DEFAULT";
    private static final String EXTRA_HOSTS = "tls.extra.hosts";

    /** Adds these settings to the node's other settings. */
    static void addTo(ConfigDef others) {
        others.define(
                        SECURITY,
                        STRING,
                        "auto",
                        ConfigDef.ValidString.in("auto", "off"),
                        HIGH,
                        "Whether the node may be open. auto: a new node with keys begins closed, and a node in the mode"
                                + " open runs only on loopback addresses. off: a new node begins open, and in that mode"
                                + " serves everybody who reaches it. It does not open a node of a secured cluster.")
                .define(
                        SECURITY_FILE,
                        STRING,
                        "",
                        HIGH,
                        "The file that raftlog security init wrote, the same on all nodes. The node issues and renews"
                                + " its certificates with it. Like all files with keys, it is read again every 10 s."
                                + " Empty: no keys, unless raft.tls.certificate is set.")
                .define(
                        RAFT_CERTIFICATE,
                        STRING,
                        "",
                        MEDIUM,
                        "PEM file with this node's certificate for the Raft port, from another CA. It needs the URI"
                                + " raftlog://CLUSTER_ID/node/NODE_ID as a subject alternative name, and must allow"
                                + " both server and client authentication. Empty: issued with security.file.")
                .define(RAFT_KEY, STRING, "", MEDIUM, "PEM file with the unencrypted key of raft.tls.certificate.")
                .define(
                        RAFT_CA,
                        STRING,
                        "",
                        MEDIUM,
                        "PEM file with the CAs that certify nodes, besides the one in security.file.")
                .define(
                        CERTIFICATE,
                        STRING,
                        "",
                        MEDIUM,
                        "PEM file with the certificate chain that this node shows to clients. Empty: issued with"
                                + " security.file, or else raft.tls.certificate.")
                .define(KEY, STRING, "", MEDIUM, "PEM file with the unencrypted key of tls.certificate.")
                .define(
                        CLIENT_CA,
                        STRING,
                        "",
                        MEDIUM,
                        "PEM file with the CAs that certify users, besides the one in security.file. The user is the"
                                + " certificate's subject, as in Kafka, or its SPIFFE id if it has no common name. The"
                                + " CAs of the system are never trusted.")
                .define(
                        PRINCIPAL_RULES,
                        STRING,
                        DEFAULT_RULES,
                        MEDIUM,
                        "Kafka's rules that map the subject of a certificate from tls.client.ca to a user (KIP-371)."
                                + " DEFAULT takes the whole subject. The same on all nodes.")
                .define(
                        EXTRA_HOSTS,
                        STRING,
                        "",
                        ConfigRules.hosts(),
                        MEDIUM,
                        "More host names or IP addresses for the certificate that this node issues, such as that of a"
                                + " load balancer. It always has localhost and the hosts of the node's addresses.");
    }

    static TlsSettings parse(Map<String, ConfigSource.Setting> settings) throws NodeStartException {
        Optional<Path> authority = path(settings, SECURITY_FILE);
        Optional<TlsFiles.Pair> raft = pair(settings, RAFT_CERTIFICATE, RAFT_KEY);
        Optional<Path> raftCa = path(settings, RAFT_CA);
        Optional<TlsFiles.Pair> server = pair(settings, CERTIFICATE, KEY);
        Optional<Path> clientCa = path(settings, CLIENT_CA);
        boolean hasKeys = authority.isPresent() || (raft.isPresent() && raftCa.isPresent());
        for (String key : List.of(RAFT_CERTIFICATE, RAFT_CA, CERTIFICATE, CLIENT_CA)) {
            if (!hasKeys && !text(settings, key).isEmpty()) {
                throw broken(
                        place(settings, key) + key + " is set, but the node lacks keys for the Raft port",
                        "set " + SECURITY_FILE + " (see raftlog security init), or all of " + RAFT_CERTIFICATE + ", "
                                + RAFT_KEY + " and " + RAFT_CA);
            }
        }
        return new TlsSettings(
                text(settings, SECURITY).equals("off"),
                hasKeys ? Optional.of(new TlsFiles(authority, raft, raftCa, server, clientCa)) : Optional.empty(),
                ConfigRules.split(text(settings, EXTRA_HOSTS)),
                principalRules(settings));
    }

    private static String principalRules(Map<String, ConfigSource.Setting> settings) throws NodeStartException {
        String rules = settings.containsKey(PRINCIPAL_RULES) ? text(settings, PRINCIPAL_RULES) : DEFAULT_RULES;
        try {
            SslPrincipalMapper.fromRules(rules);
            return rules;
        } catch (IllegalArgumentException e) {
            throw broken(
                    place(settings, PRINCIPAL_RULES) + PRINCIPAL_RULES + ": " + e.getMessage(),
                    "set " + PRINCIPAL_RULES + " to rules such as RULE:^CN=([^,]+).*$/$1/,DEFAULT");
        }
    }

    /** Compiles the rules. The result maps the subject of a certificate to a user, or to empty if no rule matches. */
    public Function<String, Optional<String>> principalMapper() {
        SslPrincipalMapper mapper = SslPrincipalMapper.fromRules(principalRules);
        return subject -> {
            try {
                return Optional.of(mapper.getName(subject));
            } catch (IOException | IllegalArgumentException noRuleApplies) {
                return Optional.empty();
            }
        };
    }

    private static Optional<TlsFiles.Pair> pair(
            Map<String, ConfigSource.Setting> settings, String certificateKey, String keyKey)
            throws NodeStartException {
        Optional<Path> certificate = path(settings, certificateKey);
        Optional<Path> key = path(settings, keyKey);
        if (certificate.isPresent() != key.isPresent()) {
            String set = key.isPresent() ? keyKey : certificateKey;
            String missing = key.isPresent() ? certificateKey : keyKey;
            throw broken(
                    place(settings, set) + set + " is set, but " + missing + " is not",
                    "set " + missing + " too; both may name the same file");
        }
        return certificate.map(file -> new TlsFiles.Pair(file, key.orElseThrow()));
    }

    static Optional<Path> path(Map<String, ConfigSource.Setting> settings, String key) throws NodeStartException {
        // Kafka has settings that take the PEM text. Such a value must not reach the log, or a message about a path.
        if (text(settings, key).contains("-----BEGIN")) {
            throw broken(place(settings, key) + key + " is not a path", "write the PEM text to a file, and name that");
        }
        try {
            return Optional.of(text(settings, key))
                    .filter(text -> !text.isEmpty())
                    .map(text -> Path.of(text).toAbsolutePath().normalize());
        } catch (InvalidPathException e) {
            throw broken(place(settings, key) + e.getMessage(), "set " + key + " to a path");
        }
    }

    static String text(Map<String, ConfigSource.Setting> settings, String key) {
        ConfigSource.Setting setting = settings.get(key);
        return setting == null ? "" : setting.value().trim();
    }

    static String place(Map<String, ConfigSource.Setting> settings, String key) {
        ConfigSource.Setting setting = settings.get(key);
        return setting == null ? "" : setting.place() + ": ";
    }
}
