package io.raftlog.tools.cli.command;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.Profile;
import io.raftlog.client.Tls;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tls.TlsFileException;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.kafka.AdminSslEngineFactory;
import io.raftlog.tools.kafka.ClientLogin;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Decides how a command logs in, from what its options, its environment, a profile and this machine offer. */
public final class ClientLogins {
    private static final Set<Profile.Key> LOGINS =
            Set.of(Profile.Key.USER, Profile.Key.TLS_CERTIFICATE, Profile.Key.TOKEN_FILE);

    private ClientLogins() {}

    /**
     * Merges profiles, of which earlier ones win. The login comes as a whole from the first profile that has one, so
     * that {@code --user} is never combined with another user's password or certificate.
     *
     * @param prompt asks for the password of a user
     */
    static Profile merge(List<Profile> profiles, UnaryOperator<String> prompt) {
        Map<Profile.Key, String> merged = new EnumMap<>(Profile.Key.class);
        for (Profile.Key key : List.of(
                Profile.Key.BOOTSTRAP_SERVERS, Profile.Key.CLUSTER_ID, Profile.Key.TLS_CA, Profile.Key.SECURITY_FILE)) {
            first(profiles.stream(), key).ifPresent(value -> merged.put(key, value));
        }
        Profile login = profiles.stream()
                .filter(each ->
                        hasLogin(each) || each.get(Profile.Key.SECURITY_FILE).isPresent())
                .findFirst()
                .orElse(Profile.EMPTY);
        for (Profile.Key key :
                List.of(Profile.Key.USER, Profile.Key.TLS_CERTIFICATE, Profile.Key.TLS_KEY, Profile.Key.TOKEN_FILE)) {
            login.get(key).ifPresent(value -> merged.put(key, value));
        }
        login.get(Profile.Key.USER).ifPresent(user -> {
            Stream<Profile> ofUser = profiles.stream()
                    .filter(each -> each.get(Profile.Key.USER).orElse(user).equals(user));
            merged.put(Profile.Key.PASSWORD, first(ofUser, Profile.Key.PASSWORD).orElseGet(() -> prompt.apply(user)));
        });
        return new Profile(merged);
    }

    /** Like {@link #merge}, but leaves out TLS and the login. */
    static Profile addressesOf(List<Profile> profiles) {
        return Profile.EMPTY
                .with(
                        Profile.Key.BOOTSTRAP_SERVERS,
                        first(profiles.stream(), Profile.Key.BOOTSTRAP_SERVERS).orElse(null))
                .with(
                        Profile.Key.CLUSTER_ID,
                        first(profiles.stream(), Profile.Key.CLUSTER_ID).orElse(null));
    }

    private static Optional<String> first(Stream<Profile> profiles, Profile.Key key) {
        return profiles.flatMap(each -> each.get(key).stream()).findFirst();
    }

    private static boolean hasLogin(Profile profile) {
        return LOGINS.stream().anyMatch(profile.settings()::containsKey);
    }

    /** Like {@link Profile#clientConfig}, but {@code cluster.pem} supplies the CA and the login if they are missing. */
    static ClientConfig clientConfig(Profile profile) {
        Map<Profile.Key, String> settings = new EnumMap<>(Profile.Key.class);
        settings.putAll(profile.settings());
        String securityFile = settings.remove(Profile.Key.SECURITY_FILE);
        ClientConfig config = new Profile(settings).clientConfig();
        if (config.credentials() instanceof Credentials.Token token) {
            // The client would retry an unreadable or malformed file until the timeout.
            var _ = token.tokens().get();
        }
        if (securityFile == null || (hasLogin(profile) && settings.containsKey(Profile.Key.TLS_CA))) {
            return config;
        }
        Path file = Path.of(securityFile);
        ClusterAuthority atStart = authority(file);
        if (!settings.containsKey(Profile.Key.TLS_CA)) {
            config = config.withTls(Tls.trusting(file));
        }
        return hasLogin(profile) ? config : config.withCredentials(Credentials.certificate(() -> admin(file, atStart)));
    }

    /** The settings with which Kafka's Java client logs in as {@link #clientConfig} does. */
    static Map<String, String> kafkaSettings(Profile profile) throws TlsFileException {
        Map<String, String> settings = new HashMap<>();
        ClientLogin.of(clientConfig(profile)).ifPresent(login -> settings.putAll(login.settings()));
        if (!hasLogin(profile)) {
            profile.get(Profile.Key.SECURITY_FILE)
                    .ifPresent(file -> settings.putAll(AdminSslEngineFactory.settings(Path.of(file))));
        }
        return settings;
    }

    /** Issues a new certificate for each connection, so that a command can run for longer than one is valid. */
    private static KeyStore.PrivateKeyEntry admin(Path file, ClusterAuthority atStart) {
        ClusterAuthority authority;
        try {
            authority = ClusterAuthority.read(file);
        } catch (TlsFileException beingReplaced) {
            authority = atStart;
        }
        CertifiedKey admin = authority.issueAdmin(Instant.now());
        return new KeyStore.PrivateKeyEntry(admin.key(), admin.chain().toArray(X509Certificate[]::new));
    }

    /** Reads {@code cluster.pem}. Throws {@link CommandFailure} if it is unreadable or invalid. */
    public static ClusterAuthority authority(Path file) {
        try {
            return ClusterAuthority.read(file);
        } catch (TlsFileException e) {
            throw CommandFailure.of(
                    ErrorCode.CERTIFICATE_UNUSABLE,
                    String.valueOf(e.getMessage()),
                    Files.exists(file) && !Files.isReadable(file) ? "run the command with sudo" : e.hint(),
                    "or log in as a user:  --user NAME --tls-ca FILE  or  --profile NAME");
        }
    }
}
