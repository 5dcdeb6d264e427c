package io.raftlog.tools.admin.security;

import java.security.SecureRandom;
import java.util.stream.Collectors;

/** Generates the passwords of users. */
public final class RandomPassword {
    /** Letters and digits need no quoting in any client's configuration. */
    private static final String ALPHABET = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

    /** This many characters have more than 128 bits of entropy. */
    private static final int LENGTH = 24;

    private RandomPassword() {}

    public static String generate() {
        return new SecureRandom()
                .ints(LENGTH, 0, ALPHABET.length())
                .mapToObj(index -> ALPHABET.substring(index, index + 1))
                .collect(Collectors.joining());
    }
}
