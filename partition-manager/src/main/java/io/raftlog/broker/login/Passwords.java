package io.raftlog.broker.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks passwords against the stored SCRAM credentials. Hashing takes milliseconds, and a client may connect often. So
 * the last right password of each user is remembered, as an HMAC with a key that exists only in this process. So
 * are the latest wrong ones, because clients that keep trying an old password must not count as guessers.
 *
 * <p>Thread-safe.
 */
final class Passwords {
    private static final ScramMechanism DIGEST = ScramMechanism.SCRAM_SHA_256;
    private static final int MAX_REJECTED = 1_024;

    private record Attempt(ScramCredential credential, ByteBuffer digest) {}

    private static final class Verified {
        private final ScramCredential credential;
        private final byte[] digest;

        Verified(ScramCredential credential, byte[] digest) {
            this.credential = credential;
            this.digest = digest;
        }
    }

    private final byte[] key = new byte[DIGEST.keyBytes()];
    private final Map<String, Verified> verified = new ConcurrentHashMap<>();

    /** The least recently tried comes first. */
    @GuardedBy("this")
    private final Set<Attempt> rejected = new LinkedHashSet<>();

    Passwords() {
        new SecureRandom().nextBytes(key);
    }

    /** Whether the password has matched the user's current credential before. This is cheap. */
    boolean isVerified(AccessImage access, String user, String password) {
        byte[] digest = digest(password);
        Verified known = verified.get(user);
        return known != null
                && MessageDigest.isEqual(known.digest, digest)
                && known.credential.equals(credential(access, user));
    }

    /** Whether the password is the user's. A wrong password and an unknown user take the same milliseconds of CPU. */
    boolean verify(AccessImage access, String user, String password) {
        // Many connections of one client arrive together, and only the first needs to hash.
        if (isVerified(access, user, password)) {
            return true;
        }
        ScramCredential credential = credential(access, user);
        boolean matches = credential.matches(password);
        if (matches) {
            verified.put(user, new Verified(credential, digest(password)));
        } else {
            remember(new Attempt(credential, ByteBuffer.wrap(digest(password))));
        }
        return matches;
    }

    /** Whether the password has recently failed against the user's current credential. This is cheap. */
    boolean wasRejected(AccessImage access, String user, String password) {
        var attempt = new Attempt(credential(access, user), ByteBuffer.wrap(digest(password)));
        synchronized (this) {
            return rejected.remove(attempt) && rejected.add(attempt);
        }
    }

    private synchronized void remember(Attempt attempt) {
        if (rejected.add(attempt) && rejected.size() > MAX_REJECTED) {
            rejected.remove(rejected.iterator().next());
        }
    }

    /** Forgets the passwords that were changed, and those of deleted users. */
    void retain(AccessImage access) {
        verified.entrySet()
                .removeIf(entry -> access.user(entry.getKey())
                        .filter(user -> user.credentials().contains(entry.getValue().credential))
                        .isEmpty());
    }

    /** Kafka's tools may give a user a credential for only one mechanism. */
    private static ScramCredential credential(AccessImage access, String name) {
        ScramCredential strongest = access.credentialOrDecoy(name, ScramMechanism.SCRAM_SHA_512);
        return access.user(name)
                .filter(user -> user.credentials().size() == 1)
                .map(user -> user.credentials().get(0))
                .orElse(strongest);
    }

    private byte[] digest(String password) {
        return DIGEST.hmac(key, password.getBytes(UTF_8));
    }
}
