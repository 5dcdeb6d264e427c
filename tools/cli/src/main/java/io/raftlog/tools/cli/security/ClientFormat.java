package io.raftlog.tools.cli.security;

import io.raftlog.client.Profile;
import io.raftlog.protocol.Names;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.kafka.ClientLogin;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The clients for which {@code raftlog user config} prints settings, each in that client's own syntax. */
enum ClientFormat {
    JAVA,
    LIBRDKAFKA,
    /** For kafka-python. The package confluent-kafka takes the settings of librdkafka. */
    PYTHON,
    KAFKAJS,
    SPRING,
    RAFTLOG;

    /**
     * The settings of a client.
     *
     * @param others the contents of the files that the settings refer to
     */
    record Files(String settings, Map<Path, String> others) {}

    /** @param directory where the files that the settings refer to will be */
    Files files(String clusterId, List<String> servers, ClientLogin login, Path directory) {
        String joined = String.join(",", servers);
        Map<Path, String> others = new LinkedHashMap<>();
        String body = switch (this) {
            case JAVA -> properties("", Map.of("bootstrap.servers", joined)) + properties("", login.settings());
            case SPRING -> spring(joined, login);
            case LIBRDKAFKA -> librdkafka(clusterId, joined, login, directory, others);
            case PYTHON -> python(servers, login);
            case KAFKAJS -> kafkajs(servers, login);
            case RAFTLOG -> properties("", profile(clusterId, joined, login).settings());
        };
        String expiry = login.certificate()
                .map(certificate -> ", valid until " + certificate.expiry())
                .orElse("");
        // Java and JavaScript also end a comment at line separators outside ASCII.
        String title = Names.escaped("Secret: the login of " + login.user() + " on " + clusterId + expiry + ".")
                .replaceAll("[^ -~]", "?");
        return new Files((this == KAFKAJS ? "// " : "# ") + title + "\n" + body, others);
    }

    private static Profile profile(String clusterId, String servers, ClientLogin login) {
        return Profile.EMPTY
                .with(Profile.Key.BOOTSTRAP_SERVERS, servers)
                .with(Profile.Key.CLUSTER_ID, clusterId)
                .with(Profile.Key.TLS_CA, login.authorities().orElse(Profile.SYSTEM_CAS))
                .with(Profile.Key.USER, login.password().isPresent() ? login.user() : null)
                .with(Profile.Key.PASSWORD, login.password().orElse(null))
                .with(
                        Profile.Key.TLS_CERTIFICATE,
                        login.certificate().map(CertifiedKey::chainPem).orElse(null))
                .with(
                        Profile.Key.TLS_KEY,
                        login.certificate().map(CertifiedKey::keyPem).orElse(null));
    }

    /** Formats a properties file in ASCII, so that it can be read in any encoding. */
    static String properties(String prefix, Map<?, String> settings) {
        var text = new StringBuilder();
        settings.forEach((key, value) -> text.append(prefix + key + "="
                + Stream.of(value.split("(?<=\n)")).map(Names::propertyValue).collect(Collectors.joining("\\\n  "))
                + "\n"));
        return text.toString();
    }

    /** A value in librdkafka's files is one line, and cannot be escaped. PEM text therefore goes into other files. */
    private static String librdkafka(
            String clusterId, String servers, ClientLogin login, Path directory, Map<Path, String> files) {
        List<String> lines = new ArrayList<>(List.of("bootstrap.servers=" + servers));
        lines.add("security.protocol=" + login.protocol());
        // Versions before 2.0 do not verify the host name by default.
        lines.add("ssl.endpoint.identification.algorithm=https");
        login.authorities().ifPresent(pem -> {
            Path file = directory.resolve(Names.fileName(clusterId) + ".ca.pem");
            files.put(file, pem);
            lines.add("ssl.ca.location=" + file);
        });
        login.certificate().ifPresent(certificate -> {
            Path file = directory.resolve(Names.fileName(clusterId + "-" + login.user()) + ".pem");
            files.put(file, certificate.chainPem() + certificate.keyPem());
            lines.addAll(List.of("ssl.certificate.location=" + file, "ssl.key.location=" + file));
        });
        login.password()
                .ifPresent(password -> lines.addAll(List.of(
                        "sasl.mechanism=" + ClientLogin.MECHANISM,
                        "sasl.username=" + login.user(),
                        "sasl.password=" + password)));
        if (lines.stream()
                .anyMatch(line -> !line.equals(Names.escaped(line).stripTrailing()) || line.matches("[^=]*= .*"))) {
            throw CommandFailure.failed(
                    "librdkafka's files cannot hold a control character, or a space at either end of a value");
        }
        return String.join("\n", lines) + "\n";
    }

    private static String spring(String servers, ClientLogin login) {
        if (login.settings().values().stream().anyMatch(value -> value.contains("${"))) {
            throw CommandFailure.failed("Spring would read \"${\" in the name or the password as a placeholder");
        }
        return properties("spring.kafka.", Map.of("bootstrap-servers", servers))
                + properties("spring.kafka.properties.", login.settings());
    }

    private static String python(List<String> servers, ClientLogin login) {
        // Python loads a private key only from a file.
        String certificate = login.certificate()
                .map(issued -> """
                        with tempfile.NamedTemporaryFile("w") as _file:
                            _file.write(\"""%s\""")
                            _file.flush()
                            _tls.load_cert_chain(_file.name)
                        """.formatted(issued.chainPem() + issued.keyPem()))
                .orElse("");
        String password = login.password()
                .map(text -> """
                            "sasl_mechanism": "%s",
                            "sasl_plain_username": %s,
                            "sasl_plain_password": %s,
                        """.formatted(ClientLogin.MECHANISM, Json.line(login.user()), Json.line(text)))
                .orElse("");
        return """
                # For kafka-python: KafkaProducer(**SETTINGS)
                import ssl
                import tempfile

                _tls = ssl.create_default_context(%s)
                %s
                SETTINGS = {
                    "bootstrap_servers": %s,
                    "security_protocol": "%s",
                    "ssl_context": _tls,
                %s}
                """.formatted(
                login.authorities().map(pem -> "cadata=\"\"\"" + pem + "\"\"\"").orElse(""),
                certificate,
                Json.line(servers),
                login.protocol(),
                password);
    }

    private static String kafkajs(List<String> servers, ClientLogin login) {
        String tls = field("ca", login.authorities())
                + field("cert", login.certificate().map(CertifiedKey::chainPem))
                + field("key", login.certificate().map(CertifiedKey::keyPem));
        String sasl = login.password()
                .map(text -> "  sasl: { mechanism: \"%s\", username: %s, password: %s },\n"
                        .formatted(
                                ClientLogin.MECHANISM.toLowerCase(Locale.ROOT),
                                Json.line(login.user()),
                                Json.line(text)))
                .orElse("");
        return """
                // For kafkajs: new Kafka(require("./this-file.js"))
                module.exports = {
                  brokers: %s,
                  ssl: {
                %s  },
                %s};
                """.formatted(Json.line(servers), tls, sasl);
    }

    private static String field(String name, Optional<String> pem) {
        return pem.map(text -> "    " + name + ": `" + text + "`,\n").orElse("");
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
