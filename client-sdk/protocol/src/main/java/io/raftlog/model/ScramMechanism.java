package io.raftlog.model;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** A SCRAM mechanism with its functions H, HMAC and Hi (RFC 5802, section 2.2). */
public enum ScramMechanism {
    SCRAM_SHA_256(256),
    SCRAM_SHA_512(512);

    private final int bits;

    ScramMechanism(int bits) {
        this.bits = bits;
    }

    /** The name in SASL, such as {@code SCRAM-SHA-256}. */
    public String mechanismName() {
        return "SCRAM-SHA-" + bits;
    }

    /** The length of a hash, and so of each key. */
    public int keyBytes() {
        return bits / Byte.SIZE;
    }

    public byte[] hash(byte[] data) {
        try {
            return MessageDigest.getInstance("SHA-" + bits).digest(data);
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    /** @param key not empty */
    public byte[] hmac(byte[] key, byte[] data) {
        try {
            Mac mac = Mac.getInstance("HmacSHA" + bits);
            mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
            return mac.doFinal(data);
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    /** Like Kafka's clients, this hashes the password's UTF-8 bytes without SASLprep. */
    byte[] saltedPassword(String password, byte[] salt, int iterations) {
        try {
            return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA" + bits)
                    .generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, bits))
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw unsupported(e);
        }
    }

    private IllegalStateException unsupported(GeneralSecurityException cause) {
        return new IllegalStateException("this Java runtime cannot compute " + mechanismName(), cause);
    }
}
