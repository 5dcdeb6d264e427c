package io.raftlog.docs;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import javax.security.auth.Subject;
import javax.security.auth.callback.CallbackHandler;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/** A login module that no distribution has. Like that of a cloud, it finds the credentials itself. */
public final class LoginPlugin extends ScramLoginModule {
    private static final String PASSWORD = "a-password-of-the-plugin";

    /** A script that creates the module's user, with the permissions of a mirror on its source. */
    static final String CREATE_USER = "echo " + PASSWORD + " | raftlog user create plugin --password-from -\n"
            + "for kind in topic group; do raftlog acl add plugin all $kind '*'; done";

    @Override
    public void initialize(Subject subject, CallbackHandler handler, Map<String, ?> state, Map<String, ?> options) {
        super.initialize(subject, handler, state, Map.of("username", "plugin", "password", PASSWORD));
    }

    /** The properties of a client of Kafka that logs in with this module. */
    static String clientProperties(String caFile) {
        return """
                security.protocol=SASL_SSL
                sasl.mechanism=SCRAM-SHA-512
                sasl.jaas.config=%s required;
                ssl.truststore.type=PEM
                ssl.truststore.location=%s
                """.formatted(LoginPlugin.class.getName(), caFile);
    }

    /** Writes {@code login.jar}. It also has broken copies of classes of the distribution, which must never be loaded. */
    static Path writeJar(Path directory) throws IOException {
        Path file = directory.resolve("login.jar");
        String own = LoginPlugin.class.getName().replace('.', '/') + ".class";
        try (var jar = new JarOutputStream(Files.newOutputStream(file));
                InputStream bytes = Objects.requireNonNull(LoginPlugin.class.getResourceAsStream("/" + own))) {
            jar.putNextEntry(new JarEntry(own));
            bytes.transferTo(jar);
            for (String other : List.of("io/raftlog/tools/cli/Main", "org/apache/kafka/clients/admin/Admin")) {
                jar.putNextEntry(new JarEntry(other + ".class"));
            }
        }
        return file;
    }
}
