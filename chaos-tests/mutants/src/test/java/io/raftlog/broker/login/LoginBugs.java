package io.raftlog.broker.login;

import org.jose4j.jwt.consumer.JwtConsumerBuilder;

/** Injected bugs in the checks of credentials. */
public final class LoginBugs {
    private LoginBugs() {}

    /** Skips a comparison. */
    public static boolean alwaysEqual(String received, Object expected) {
        return true;
    }

    /** Checks the audience only if the token has one. */
    public static JwtConsumerBuilder optionalAudience(JwtConsumerBuilder builder, boolean required, String[] audience) {
        return builder.setExpectedAudience(false, audience);
    }
}
