package io.raftlog.broker.login;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Injected bugs in the checks of credentials. */
public final class LoginBugs {
    private LoginBugs() {}

    /** Skips a comparison. */
    public static boolean alwaysEqual(String received, Object expected) {
        return true;
    }

    /** Checks the audience only if the token has one. */
    public static boolean optionalAudience(Stream<String> audiences, Predicate<String> expected) {
        List<String> all = audiences.toList();
        return !all.isEmpty() && all.stream().noneMatch(expected);
    }
}
