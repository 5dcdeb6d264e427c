package io.raftlog.checker;

import java.util.List;
import java.util.Optional;

/** Texts that programs print after a violated invariant, as opposed to errors of disks, networks or callers. */
public final class InvariantViolations {
    private static final List<String> MARKERS = List.of(
            "IllegalStateException",
            "NullPointerException",
            "AssertionError",
            "ClassCastException",
            "IndexOutOfBoundsException",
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
