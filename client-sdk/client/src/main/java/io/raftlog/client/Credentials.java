package io.raftlog.client;

import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;

/**
 * What a client logs in with. Credentials are sent only over {@link Tls}, to a node whose certificate has been verified.
 * No {@code toString} shows a secret. But gRPC logs passwords and tokens if its logger {@code
 * raftlog.shaded.io.grpc.netty.NettyClientHandler} is at the level DEBUG, so keep that logger at INFO or above. In
 * {@code raftlog-client-unshaded}, its name begins at {@code io.grpc}.
 *
 * <p>Immutable.
 */
public sealed interface Credentials {
    /** The name and the password of a user, see {@code raftlog user create}. */
    static Credentials password(String user, String password) {
        return new Password(user, password);
    }

    /**
     * OIDC access tokens. The supplier is called for the first token, and again when half of a token's remaining
     * lifetime has passed. It runs on a thread of its own, one call at a time, and may block. If it throws, the client
     * uses the previous token until that expires.
     */
    static Credentials token(Supplier<String> tokens) {
        return new Token(tokens);
    }

    /**
     * A client certificate in PEM files, which may be the same file. It names the user. The key is in
     * PKCS #8, PKCS #1 or SEC 1 form, without a passphrase. The files are read for each new connection. While only one
     * of them has been replaced, the client keeps using the previous pair.
     */
    static Credentials certificate(Path chainFile, Path keyFile) {
        return new CertificateFiles(chainFile, keyFile);
    }

    /** A client certificate in memory. The chain begins with the client's own certificate. */
    static Credentials certificate(PrivateKey key, List<X509Certificate> chain) {
        var entry = new KeyStore.PrivateKeyEntry(key, chain.toArray(X509Certificate[]::new));
        return new Certificate(() -> entry);
    }

    /**
     * Client certificates that the application renews. The supplier is called for each new connection, on a transport
     * thread, and must not block.
     */
    static Credentials certificate(Supplier<KeyStore.PrivateKeyEntry> certificates) {
        return new Certificate(certificates);
    }

    /** See {@link Credentials#password(String, String)}. */
    record Password(String user, String password) implements Credentials {
        public Password {
            // A colon separates the name from the password in HTTP's Basic scheme (RFC 7617).
            if (user.isEmpty() || user.indexOf(':') >= 0) {
                throw new IllegalArgumentException("the name of a user is not empty and has no colon");
            }
        }

        @Override
        public String toString() {
            return "Password[user=" + user + "]";
        }
    }

    /** See {@link Credentials#token}. */
    record Token(Supplier<String> tokens) implements Credentials {
        /** Whether a text has the syntax of a bearer token (RFC 6750). */
        public static boolean isWellFormed(String text) {
            return text.matches("[A-Za-z0-9._~+/-]+=*");
        }

        @Override
        public String toString() {
            return "Token";
        }
    }

    /** See {@link Credentials#certificate(Path, Path)}. */
    record CertificateFiles(Path chainFile, Path keyFile) implements Credentials {}

    /** See {@link Credentials#certificate(Supplier)}. */
    record Certificate(Supplier<KeyStore.PrivateKeyEntry> certificates) implements Credentials {
        @Override
        public String toString() {
            return "Certificate";
        }
    }
}
