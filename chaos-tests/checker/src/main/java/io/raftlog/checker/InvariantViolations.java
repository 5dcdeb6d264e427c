package io.raftlog.checker;

import java.util.List;
import java.util.Optional;

/**
 * Recognizes log output that indicates a bug, such as a failed assertion, as opposed to an I/O error or an invalid
 * request.
 */
public final class InvariantViolations {
    private static final List<String> MARKERS = List.of(
            "IllegalStateException",
            "NullPointerException",
            "AssertionError",
            "ClassCastException",
            "IndexOutOfBoundsException",
            "NoSuchElementException",
            "ConcurrentModificationException",
            "ArithmeticException",
            "NegativeArraySizeException",
            "BufferOverflowException",
            "BufferUnderflowException",
            "StackOverflowError",
            "OutOfMemoryError",
            "NoClassDefFoundError",
            "NoSuchMethodError",
            "Exception in thread",
            "A fatal error has been detected",
            "gap between",
            "Bug in StateMachine",
            "already failed");

    private InvariantViolations() {}

    /** Returns the first of the {@code MARKERS} that occurs in {@code text}. */
    public static Optional<String> in(String text) {
        return MARKERS.stream().filter(text::contains).findFirst();
    }
}
