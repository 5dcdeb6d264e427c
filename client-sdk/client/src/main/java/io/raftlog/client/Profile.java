package io.raftlog.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of a cluster, and how to log in there. {@code raftlog user config NAME --for raftlog} prints a profile
 * as a properties file, which both the {@code raftlog} command and applications can use:
 *
 * {@code RaftlogClient.connect(Profile.read(file).clientConfig())}.
 *
 * <p>Immutable.
 */
public record Profile(Map<Key, String> settings) {
    public static final Profile EMPTY = new Profile(Map.of());

    /** The value of {@link Key#TLS_CA} that stands for {@link Tls#systemTrust}. */
    public static final String SYSTEM_CAS = "system";

    private static final String PEM_BEGIN = "-----BEGIN ";
    private static final Set<Key> FILES =
            Set.of(Key.TLS_CA, Key.TLS_CERTIFICATE, Key.TLS_KEY, Key.TOKEN_FILE, Key.SECURITY_FILE);

    /** The settings of a profile. */
    public enum Key {
        /** {@code host:port[,host:port...]}. */
        BOOTSTRAP_SERVERS,
        CLUSTER_ID,
        /** A PEM file, PEM text, or {@link #SYSTEM_CAS}. */
        TLS_CA,
        /** A PEM file or PEM text. */
        TLS_CERTIFICATE,
        /** A PEM file, or PEM text in PKCS #8 form. It may be left out if the certificate's file has the key. */
        TLS_KEY,
        USER,
        PASSWORD,
        /** A file with an OIDC token. It is read again before the token expires. */
        TOKEN_FILE,
        /** The cluster's {@code cluster.pem}. Only the {@code raftlog} command can log in with it. */
        SECURITY_FILE;

        /** The name in a file, such as {@code tls.ca}. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '.');
        }
    }

    public Profile {
        Map<Key, String> ordered = new EnumMap<>(Key.class);
        ordered.putAll(settings);
        settings = Collections.unmodifiableMap(ordered);
    }

    /**
     * Reads a properties file in UTF-8. Paths in it are relative to its directory.
     *
     * @throws IllegalArgumentException if the file has an unknown key
     */
    public static Profile read(Path file) throws IOException {
        var properties = new Properties();
        try (Reader in = Files.newBufferedReader(file)) {
            properties.load(in);
        }
        Profile profile = EMPTY;
        for (Key key : Key.values()) {
            String value = (String) properties.remove(key.toString());
            boolean isPath = value != null && FILES.contains(key) && !isPem(value) && !value.equals(SYSTEM_CAS);
            profile = profile.with(key, isPath ? file.toAbsolutePath().resolveSibling(value) : value);
        }
        if (!properties.isEmpty()) {
            // The message does not quote the key, because the file may be a password or a private key.
            throw new IllegalArgumentException(
                    file + " has other keys than those of a profile: " + List.of(Key.values()));
        }
        return profile;
    }

    public Optional<String> get(Key key) {
        return Optional.ofNullable(settings.get(key));
    }

    /** Returns a copy in which the key has the value's text. A null value changes nothing. */
    public Profile with(Key key, @Nullable Object value) {
        if (value == null) {
            return this;
        }
        Map<Key, String> changed = new EnumMap<>(Key.class);
        changed.putAll(settings);
        changed.put(key, value.toString());
        return new Profile(changed);
    }

    /** @throws IllegalArgumentException if a setting is missing or invalid */
    public ClientConfig clientConfig() {
        if (settings.containsKey(Key.SECURITY_FILE)) {
            throw new IllegalArgumentException("only the raftlog command can use " + Key.SECURITY_FILE
                    + "; print a profile for an application:  raftlog user config NAME --for raftlog");
        }
        ClientConfig config = ClientConfig.of(required(Key.BOOTSTRAP_SERVERS));
        config = get(Key.CLUSTER_ID).map(config::withClusterId).orElse(config);
        config = tls().map(config::withTls).orElse(config);
        return credentials().map(config::withCredentials).orElse(config);
    }

    private Optional<Tls> tls() {
        return get(Key.TLS_CA)
                .map(ca -> ca.equals(SYSTEM_CAS)
                        ? Tls.systemTrust()
                        : isPem(ca) ? Tls.trusting(certificates(Key.TLS_CA)) : Tls.trusting(Path.of(ca)));
    }

    private Optional<Credentials> credentials() {
        List<Key> logins = Stream.of(Key.USER, Key.TLS_CERTIFICATE, Key.TOKEN_FILE)
                .filter(settings::containsKey)
                .toList();
        if (logins.size() > 1) {
            throw new IllegalArgumentException("give only one way to log in, not " + logins);
        }
        return get(Key.USER)
                .map(user -> Credentials.password(user, required(Key.PASSWORD)))
                .or(() -> get(Key.TLS_CERTIFICATE).map(this::certificate))
                .or(() -> get(Key.TOKEN_FILE).map(file -> Credentials.token(() -> token(Path.of(file)))));
    }

    private Credentials certificate(String chain) {
        if (!isPem(chain)) {
            return Credentials.certificate(
                    Path.of(chain), Path.of(get(Key.TLS_KEY).orElse(chain)));
        }
        List<X509Certificate> certificates = certificates(Key.TLS_CERTIFICATE);
        String base64 = required(Key.TLS_KEY).replaceAll("-----[A-Z ]+-----", "");
        try {
            var keys = KeyFactory.getInstance(certificates.get(0).getPublicKey().getAlgorithm());
            var encoded = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(base64));
            return Credentials.certificate(keys.generatePrivate(encoded), certificates);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IllegalArgumentException(Key.TLS_KEY + " is not a private key in PKCS #8 form", e);
        }
    }

    private List<X509Certificate> certificates(Key key) {
        try {
            var pem = new ByteArrayInputStream(required(key).getBytes(US_ASCII));
            return CertificateFactory.getInstance("X.509").generateCertificates(pem).stream()
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (CertificateException e) {
            throw new IllegalArgumentException(key + " is not a list of certificates: " + e.getMessage(), e);
        }
    }

    private static String token(Path file) {
        try {
            String token = new String(Files.readAllBytes(file), US_ASCII).strip();
            if (!Credentials.Token.isWellFormed(token)) {
                throw new IllegalArgumentException(
                        file + " must contain only the token, without JSON, quotes or the word Bearer");
            }
            return token;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the token in " + file, e);
        }
    }

    private String required(Key key) {
        return get(key).orElseThrow(() -> new IllegalArgumentException("the profile has no " + key));
    }

    private static boolean isPem(String value) {
        return value.startsWith(PEM_BEGIN);
    }

    /** Shows only the keys, because values may be secret. */
    @Override
    public String toString() {
        return "Profile" + settings.keySet();
    }
}
