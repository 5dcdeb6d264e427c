package io.raftlog.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigInteger;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;

/**
 * What a cluster stores instead of a password (RFC 5802, section 3). It is not enough to log in, but it allows guessing
 * the password offline, so {@link #toString} shows no key.
 *
 * <p>Immutable.
 */
public final class ScramCredential {
    /** The fewest iterations that Kafka accepts, and the default of its tools. */
    public static final int MIN_ITERATIONS = 4_096;

    /** The most iterations that Kafka accepts. */
    public static final int MAX_ITERATIONS = 16_384;

    private static final int SALT_BITS = 130;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final ScramMechanism mechanism;
    private final byte[] salt;
    private final byte[] storedKey;
    private final byte[] serverKey;
    private final int iterations;

    public ScramCredential(ScramMechanism mechanism, byte[] salt, byte[] storedKey, byte[] serverKey, int iterations) {
        this.mechanism = mechanism;
        this.salt = salt.clone();
        this.storedKey = storedKey.clone();
        this.serverKey = serverKey.clone();
        this.iterations = iterations;
    }

    /** Hashes a password for every mechanism, with random salts. It takes tens of milliseconds of CPU. */
    public static List<ScramCredential> ofPassword(String password) {
        return Arrays.stream(ScramMechanism.values())
                .map(mechanism -> {
                    byte[] salt = salt(new BigInteger(SALT_BITS, RANDOM));
                    return ofSaltedPassword(
                            mechanism, mechanism.saltedPassword(password, salt, MIN_ITERATIONS), salt, MIN_ITERATIONS);
                })
                .toList();
    }

    /**
     * Derives the keys from a salted password, which Kafka's admin client sends (KIP-554). This is cheap.
     *
     * @param saltedPassword not empty
     */
    public static ScramCredential ofSaltedPassword(
            ScramMechanism mechanism, byte[] saltedPassword, byte[] salt, int iterations) {
        return new ScramCredential(
                mechanism,
                salt,
                mechanism.hash(mechanism.hmac(saltedPassword, "Client Key".getBytes(UTF_8))),
                mechanism.hmac(saltedPassword, "Server Key".getBytes(UTF_8)),
                iterations);
    }

    /**
     * Returns a credential that no password matches, but that looks like a real one during a login. It is the same for
     * the same arguments, so that repeated attempts do not reveal that the user is unknown.
     */
    public static ScramCredential decoy(ScramMechanism mechanism, byte[] secret, String user) {
        var random = new BigInteger(1, mechanism.hmac(secret, user.getBytes(UTF_8)));
        var zeros = new byte[mechanism.keyBytes()];
        return new ScramCredential(
                mechanism, salt(random.mod(BigInteger.TWO.pow(SALT_BITS))), zeros, zeros, MIN_ITERATIONS);
    }

    /** Salts have the form that Kafka's tools give them, so that a decoy cannot be told from those either. */
    private static byte[] salt(BigInteger random) {
        return random.toString(Character.MAX_RADIX).getBytes(UTF_8);
    }

    /** Whether this credential was made from the password. It takes milliseconds of CPU, whatever the result. */
    public boolean matches(String password) {
        byte[] salted = mechanism.saltedPassword(password, salt, iterations);
        return MessageDigest.isEqual(storedKey, ofSaltedPassword(mechanism, salted, salt, iterations).storedKey);
    }

    public ScramMechanism mechanism() {
        return mechanism;
    }

    public byte[] salt() {
        return salt.clone();
    }

    public byte[] storedKey() {
        return storedKey.clone();
    }

    public byte[] serverKey() {
        return serverKey.clone();
    }

    public int iterations() {
        return iterations;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ScramCredential that
                && mechanism == that.mechanism
                && iterations == that.iterations
                && Arrays.equals(salt, that.salt)
                && MessageDigest.isEqual(storedKey, that.storedKey)
                && MessageDigest.isEqual(serverKey, that.serverKey);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(salt);
    }

    @Override
    public String toString() {
        return mechanism.mechanismName() + " with " + iterations + " iterations";
    }
}
