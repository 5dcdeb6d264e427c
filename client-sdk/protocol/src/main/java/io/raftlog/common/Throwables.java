package io.raftlog.common;

import java.util.Objects;

/** Additions to {@link Throwable}. */
public final class Throwables {
    private Throwables() {}

    /** The innermost cause. */
    public static Throwable rootCause(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root;
    }

    /** The message for a reader. An exception without one, such as most {@code EOFException}s, gives its class name. */
    public static String message(Throwable failure) {
        return Objects.requireNonNullElse(
                failure.getMessage(), failure.getClass().getSimpleName());
    }
}
